// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.ClientOptionsBase;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.TrustOptions;
import org.jspecify.annotations.Nullable;

/**
 * TLS settings, in types that Vert.x 4 and 5 share.
 *
 * @param hostNames the algorithm for host name verification; empty to disable it
 * @param keys the client's key and certificate; may be null
 * @param trusted the trusted certificates; null for the JVM's defaults
 * @param given the application's {@link ClientSSLOptions}, or null. The type is {@code Object} because Vert.x 4 lacks
 *     that class
 */
public record Encryption(
        String hostNames, @Nullable KeyCertOptions keys, @Nullable TrustOptions trusted, @Nullable Object given) {

    public static Encryption of(ClientSSLOptions all) {
        String hostNames = all.getHostnameVerificationAlgorithm();
        return new Encryption(hostNames == null ? "" : hostNames, all.getKeyCertOptions(), all.getTrustOptions(), all);
    }

    public ClientSSLOptions options() {
        return given instanceof ClientSSLOptions all
                ? all
                : new ClientSSLOptions()
                        .setHostnameVerificationAlgorithm(hostNames)
                        .setKeyCertOptions(keys)
                        .setTrustOptions(trusted);
    }

    void apply(NetClientOptions net) {
        net.setSsl(true).setHostnameVerificationAlgorithm(hostNames);
        applyCertificates(net);
    }

    void apply(HttpClientOptions http) {
        http.setVerifyHost(!hostNames.isEmpty());
        applyCertificates(http);
    }

    private void applyCertificates(ClientOptionsBase net) {
        if (keys != null) {
            net.setKeyCertOptions(keys);
        }
        if (trusted != null) {
            net.setTrustOptions(trusted);
        }
        if (given != null) {
            Rest.apply((ClientSSLOptions) given, net);
        }
    }

    /** Applies the options that only Vert.x 5 has. It is a separate class, so that Vert.x 4 never loads it. */
    private static final class Rest {

        static void apply(ClientSSLOptions from, ClientOptionsBase to) {
            to.setTrustAll(from.isTrustAll())
                    .setUseAlpn(from.isUseAlpn())
                    .setEnabledSecureTransportProtocols(from.getEnabledSecureTransportProtocols())
                    .setSslHandshakeTimeout(from.getSslHandshakeTimeout())
                    .setSslHandshakeTimeoutUnit(from.getSslHandshakeTimeoutUnit());
            from.getEnabledCipherSuites().forEach(to::addEnabledCipherSuite);
            from.getCrlPaths().forEach(to::addCrlPath);
            from.getCrlValues().forEach(to::addCrlValue);
        }
    }
}
