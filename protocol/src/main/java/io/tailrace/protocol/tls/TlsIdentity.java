// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.tls;

import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;

/**
 * A loaded key store.
 *
 * @param factory empty if no store is set
 * @param chains one for each private key. A JKS or PKCS12 store may have none, which suffices for a client
 * @param damage describes the parts that were skipped
 */
public record TlsIdentity(
        StoreSource source, Optional<KeyManagerFactory> factory, List<CertificateChain> chains, List<String> damage) {

    private static final String MISMATCH = "the key is not that of the certificate";

    /** @throws IllegalArgumentException with the file and the cause */
    public static TlsIdentity of(StoreSource source) {
        StoreContent content = new StoreContent(source, true);
        if (source.isEmpty()) {
            return new TlsIdentity(source, Optional.empty(), List.of(), List.of());
        }
        KeyStore given = content.store;
        if (given == null && (content.keys.isEmpty() || content.certificates.isEmpty())) {
            throw content.failure("there is no " + (content.keys.isEmpty() ? "private key" : "certificate")
                    + ". If another file has it, name both in ssl.keystore.location, separated by a comma");
        }
        try {
            char[] password = source.keyPassword().orElse("").toCharArray();
            KeyStore store = given == null ? StoreContent.newStore() : given;
            List<CertificateChain> chains = given == null ? fill(store, password, content) : chainsOf(store, password);
            KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            factory.init(store, password);
            return new TlsIdentity(source, Optional.of(factory), List.copyOf(chains), List.copyOf(content.damage));
        } catch (UnrecoverableKeyException e) {
            throw new IllegalArgumentException(
                    source + ": the private key needs another " + StoreSource.KEY_PASSWORD, e);
        } catch (GeneralSecurityException | RuntimeException e) {
            IllegalArgumentException failure = content.failure(String.valueOf(e.getMessage()));
            failure.initCause(e);
            throw failure;
        }
    }

    private static List<CertificateChain> fill(KeyStore store, char[] password, StoreContent content)
            throws KeyStoreException {
        List<CertificateChain> chains = new ArrayList<>();
        for (PrivateKey key : content.keys) {
            CertificateChain chain = CertificateChain.of(key, List.copyOf(content.certificates))
                    .orElseThrow(() -> new KeyStoreException(MISMATCH));
            store.setKeyEntry(
                    "key-" + chains.size(), key, password, chain.certificates().toArray(X509Certificate[]::new));
            chains.add(chain);
        }
        return chains;
    }

    private static List<CertificateChain> chainsOf(KeyStore store, char[] password) throws GeneralSecurityException {
        List<CertificateChain> chains = new ArrayList<>();
        for (String alias : Collections.list(store.aliases())) {
            Certificate[] chain = store.getCertificateChain(alias);
            if (chain != null && store.getKey(alias, password) instanceof PrivateKey key) {
                if (!PrivateKeys.matches(key, chain[0].getPublicKey())) {
                    throw new KeyStoreException(MISMATCH);
                }
                chains.add(new CertificateChain(
                        Stream.of(chain).map(X509Certificate.class::cast).toList()));
            }
        }
        return chains;
    }

    /** Returns the message for a store that is set, but has nothing to present. */
    public Optional<String> lack() {
        return factory.filter(any -> chains.isEmpty())
                .map(any -> source + ": there is no private key with a certificate");
    }
}
