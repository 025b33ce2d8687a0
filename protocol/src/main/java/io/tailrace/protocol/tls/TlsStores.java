// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.tls;

import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.jspecify.annotations.Nullable;

/**
 * The key store and trust store of one end of a connection. kafka-clients reads them, so all of Kafka's formats work:
 * JKS, PKCS12, and PEM in files or in the properties themselves.
 *
 * @param keys empty if this end has no certificate
 * @param trusted empty for the JVM's default trust store
 */
public record TlsStores(Optional<KeyManagerFactory> keys, Optional<TrustManagerFactory> trusted) {

    private static final TlsStores NONE = new TlsStores(Optional.empty(), Optional.empty());

    /** The signature algorithm for each key algorithm. */
    private static final Map<String, String> SIGNATURES =
            Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA");

    /**
     * Loads the stores that the properties name.
     *
     * @throws IllegalArgumentException if a store is invalid; the message gives the cause
     */
    public static TlsStores of(Map<String, String> properties) {
        if (properties.isEmpty()) {
            return NONE; // Kafka's factory would load the JVM's whole default trust store
        }
        ConfigDef definition = new ConfigDef();
        SslConfigs.addClientSslSupport(definition);
        try (DefaultSslEngineFactory stores = new DefaultSslEngineFactory()) {
            Map<String, Object> parsed = definition.parse(properties);
            stores.configure(parsed);
            return new TlsStores(
                    Optional.ofNullable(stores.keystore()).map(store -> keys(store, keyPassword(parsed))),
                    Optional.ofNullable(stores.truststore()).map(TlsStores::trusted));
        } catch (KafkaException unusable) {
            Throwable why = unusable.getCause() == null ? unusable : unusable.getCause();
            throw new IllegalArgumentException(String.valueOf(why.getMessage()), unusable);
        }
    }

    /** Returns the key's password. As in Kafka, it defaults to the store's password, except for PEM. */
    private static char @Nullable [] keyPassword(Map<String, Object> parsed) {
        Password own = (Password) parsed.get(SslConfigs.SSL_KEY_PASSWORD_CONFIG);
        boolean isPem = DefaultSslEngineFactory.PEM_TYPE.equals(parsed.get(SslConfigs.SSL_KEYSTORE_TYPE_CONFIG));
        Password password = own != null || isPem ? own : (Password) parsed.get(SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG);
        return password == null ? null : password.value().toCharArray();
    }

    private static KeyManagerFactory keys(KeyStore store, char @Nullable [] password) {
        try {
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, password);
            for (String alias : Collections.list(store.aliases())) {
                if (store.isKeyEntry(alias)
                        && store.getKey(alias, password) instanceof PrivateKey key
                        && !belong(key, store.getCertificate(alias).getPublicKey())) {
                    throw new IllegalArgumentException("the key is not that of the certificate");
                }
            }
            return keys;
        } catch (GeneralSecurityException unusable) {
            throw new IllegalArgumentException("the key cannot be read: " + unusable.getMessage(), unusable);
        }
    }

    /** Returns true if the keys form a pair. Key stores do not check this, and every handshake would fail. */
    private static boolean belong(PrivateKey key, PublicKey shown) throws GeneralSecurityException {
        if (!key.getAlgorithm().equals(shown.getAlgorithm())) {
            return false;
        }
        String algorithm = SIGNATURES.get(key.getAlgorithm());
        if (algorithm == null) {
            return true;
        }
        byte[] text = {1};
        Signature signature = Signature.getInstance(algorithm);
        signature.initSign(key);
        signature.update(text);
        byte[] signed = signature.sign();
        signature.initVerify(shown);
        signature.update(text);
        return signature.verify(signed);
    }

    private static TrustManagerFactory trusted(KeyStore store) {
        try {
            TrustManagerFactory trusted = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trusted.init(store);
            return trusted;
        } catch (GeneralSecurityException unusable) {
            throw new IllegalArgumentException(
                    "the trusted certificates cannot be read: " + unusable.getMessage(), unusable);
        }
    }
}
