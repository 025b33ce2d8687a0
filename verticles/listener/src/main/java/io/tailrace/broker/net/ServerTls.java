// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.util.Optional;
import java.util.Set;

/**
 * The TLS settings of a listener.
 *
 * @param trusted the trusted certificates; absent for the JVM's defaults
 * @param protocols versions of TLS
 * @param cipherSuites empty for what the JVM offers
 */
public record ServerTls(
        KeyCertOptions keys,
        Optional<TrustOptions> trusted,
        ClientAuth clientAuth,
        Set<String> protocols,
        Set<String> cipherSuites) {

    /** Returns these settings in the form that updates a running Vert.x server. */
    public ServerSSLOptions toOptions() {
        ServerSSLOptions options = new ServerSSLOptions().setClientAuth(clientAuth);
        options.setKeyCertOptions(keys).setEnabledSecureTransportProtocols(protocols);
        trusted.ifPresent(options::setTrustOptions);
        cipherSuites.forEach(options::addEnabledCipherSuite);
        return options;
    }

    void applyTo(NetServerOptions options) {
        options.setSsl(true)
                .setKeyCertOptions(keys)
                .setClientAuth(clientAuth)
                .setEnabledSecureTransportProtocols(protocols);
        trusted.ifPresent(options::setTrustOptions);
        cipherSuites.forEach(options::addEnabledCipherSuite);
    }
}
