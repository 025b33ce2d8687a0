// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.ClientOptionsBase;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.TrustOptions;
import org.jspecify.annotations.Nullable;

/**
 * TLS, in words that Vert.x 4 has too.
 *
 * @param hostNames how they are checked; empty if they are not
 * @param keys what the client shows; null for nothing
 * @param trusted the trusted certificates; null for the JVM's defaults
 * @param given a {@link ClientSSLOptions}, with all that it says; null if there is none, as with Vert.x 4, which has no such class
 */
record Encryption(
        String hostNames, @Nullable KeyCertOptions keys, @Nullable TrustOptions trusted, @Nullable Object given) {

    static Encryption of(ClientSSLOptions all) {
        String hostNames = all.getHostnameVerificationAlgorithm();
        return new Encryption(hostNames == null ? "" : hostNames, all.getKeyCertOptions(), all.getTrustOptions(), all);
    }

    ClientSSLOptions options() {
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

    /** Apart, so that it is loaded with Vert.x 5 only. */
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
