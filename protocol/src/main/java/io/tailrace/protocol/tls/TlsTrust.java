// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.tls;

import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * A loaded trust store.
 *
 * @param factory empty if no store is set
 * @param certificates may be empty for JKS and PKCS12, which suffices for a port that verifies no client
 * @param damage describes the parts that were skipped
 */
public record TlsTrust(
        StoreSource source,
        Optional<TrustManagerFactory> factory,
        List<X509Certificate> certificates,
        List<String> damage) {

    /** @throws IllegalArgumentException with the file and the cause */
    public static TlsTrust of(StoreSource source) {
        StoreContent content = new StoreContent(source, false);
        if (source.isEmpty()) {
            return new TlsTrust(source, Optional.empty(), List.of(), List.of());
        }
        if (content.store == null && content.certificates.isEmpty()) {
            throw content.failure("there is no certificate");
        }
        try {
            KeyStore store = content.store == null ? StoreContent.newStore() : content.store;
            for (X509Certificate certificate : content.certificates) {
                store.setCertificateEntry("trusted-" + store.size(), certificate);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            X509Certificate[] trusted = ((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers();
            return new TlsTrust(source, Optional.of(factory), List.of(trusted), List.copyOf(content.damage));
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(source + ": " + e.getMessage(), e);
        }
    }

    /** Returns the message for a store that is set, but trusts nobody. */
    public Optional<String> lack() {
        String advice = source.password().isEmpty()
                ? "PKCS12 shows its certificates only with " + source.passwordKey()
                : "Add one with keytool -importcert, or use PEM";
        return factory.filter(any -> certificates.isEmpty())
                .map(any -> source + ": there is no trusted certificate. " + advice);
    }
}
