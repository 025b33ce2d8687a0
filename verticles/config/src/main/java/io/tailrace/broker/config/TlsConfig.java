// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.netty.handler.ssl.ClientAuth;
import io.tailrace.broker.tls.TlsEngine;
import io.tailrace.broker.tls.TlsSettings;
import io.tailrace.protocol.tls.TlsStores;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509KeyManager;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings of one listener. Its files are read when the configuration is loaded.
 *
 * @param trusted the trusted certificates; empty for the JVM's defaults
 * @param clientAuth none, requested or required
 * @param cipherSuites empty for the JVM's defaults
 * @param names maps client certificates to principals
 * @param files the key store and trust store files
 */
public record TlsConfig(
        TlsEngine engine,
        KeyManagerFactory keys,
        Optional<TrustManagerFactory> trusted,
        String clientAuth,
        Set<String> protocols,
        List<String> cipherSuites,
        SslPrincipalMapper names,
        List<Path> files) {

    /** The type of a subject alternative name (RFC 5280). */
    private static final Integer IP_ADDRESS = 7;

    private static final String STORES = "JKS, PKCS12 or PEM";

    private static final Key<String> KEYSTORE_TYPE =
            Key.text("ssl.keystore.type", "JKS", STORES, "Format of the key store.");
    private static final Key<Optional<String>> KEYSTORE = Key.optional(
            "ssl.keystore.location",
            "a file",
            "Key store with the node's private key and certificate, for SSL and SASL_SSL listeners.");
    private static final Key<Optional<String>> KEYSTORE_PASSWORD =
            Key.password("ssl.keystore.password", "Password of the key store.");
    private static final Key<Optional<String>> KEY_PASSWORD =
            Key.password("ssl.key.password", "Password of the private key, if it differs from the key store's.");
    private static final Key<Optional<String>> KEY_PEM =
            Key.password("ssl.keystore.key", "Private key as PEM, instead of a key store.");
    private static final Key<Optional<String>> CHAIN_PEM =
            Key.password("ssl.keystore.certificate.chain", "Certificate chain as PEM, for ssl.keystore.key.");
    private static final Key<String> TRUSTSTORE_TYPE =
            Key.text("ssl.truststore.type", "JKS", STORES, "Format of the trust store.");
    private static final Key<Optional<String>> TRUSTSTORE = Key.optional(
            "ssl.truststore.location", "a file", "Trust store with the certificates that verify client certificates.");
    private static final Key<Optional<String>> TRUSTSTORE_PASSWORD =
            Key.password("ssl.truststore.password", "Password of the trust store.");
    private static final Key<Optional<String>> TRUSTED_PEM =
            Key.password("ssl.truststore.certificates", "Trusted certificates as PEM, instead of a file.");
    static final Key<String> CLIENT_AUTH = Key.choice(
            "ssl.client.auth",
            "none",
            List.of("none", "requested", "required"),
            "Whether clients must present a certificate. On SSL listeners, the certificate gives the principal for ACLs.");
    private static final Key<List<String>> PROTOCOLS =
            Key.list("ssl.enabled.protocols", "TLSv1.2,TLSv1.3", "TLSv1.2 and TLSv1.3", "Enabled TLS versions.");
    private static final Key<List<String>> SUITES = Key.list(
            "ssl.cipher.suites",
            "",
            "names as the JVM has them",
            "Enabled cipher suites. Empty means the JVM's defaults.");
    private static final Key<String> NAMES = Key.text(
            "ssl.principal.mapping.rules",
            "DEFAULT",
            "rules as in Kafka",
            "Rules that map a certificate to a principal. DEFAULT uses the whole distinguished name.");
    private static final Key<String> ENGINE = Key.choice(
            "ssl.engine",
            "auto",
            List.of("auto", "native", "jvm"),
            "Implementation of TLS for listeners, HTTPS and traffic between nodes. native: BoringSSL, which needs far less CPU."
                    + " jvm: that of the JVM. auto: BoringSSL, unless it does not load, a setting needs the JVM, or the port"
                    + " verifies certificates with a trust store. The log names the choice for each port.");

    static final List<Key<?>> KEYS = List.of(
            KEYSTORE_TYPE,
            KEYSTORE,
            KEYSTORE_PASSWORD,
            KEY_PASSWORD,
            KEY_PEM,
            CHAIN_PEM,
            TRUSTSTORE_TYPE,
            TRUSTSTORE,
            TRUSTSTORE_PASSWORD,
            TRUSTED_PEM,
            CLIENT_AUTH,
            PROTOCOLS,
            SUITES,
            NAMES,
            ENGINE);

    /** The keys that decide whose certificates count, and as which user. */
    static final List<Key<?>> TRUST_KEYS = List.of(TRUSTSTORE, TRUSTED_PEM, NAMES);

    /** The keys that define the key store and the trust store. */
    private static final List<Key<?>> STORE_KEYS = KEYS.subList(0, 10);

    private static final String PEM = "PEM";
    private static final String PEM_BEGINS = "-----BEGIN";

    /** How far to search for the PEM header. Some programs write a description before it. */
    private static final int PEM_PREFACE_BYTES = 4096;

    /** Returns true if the listener has its own private key. */
    static boolean hasOwnKey(Settings settings, String listener) {
        return Stream.of(KEYSTORE, KEY_PEM)
                .anyMatch(key -> settings.own(listener, key).flatMap(it -> it).isPresent());
    }

    /** Reports a problem and returns empty if the listener cannot use TLS. */
    static Optional<TlsConfig> from(Settings settings, ListenerAddress listener) {
        if (settings.get(listener, KEYSTORE).isEmpty()
                && settings.get(listener, KEY_PEM).isEmpty()) {
            settings.problem("listener " + listener + " encrypts, and needs " + own(listener, KEYSTORE) + " or "
                    + KEYSTORE.name());
            return Optional.empty();
        }
        try {
            TlsStores stores = TlsStores.of(storeSettings(key -> settings.get(listener, key)));
            return Optional.of(new TlsConfig(
                    engine(settings, listener.name()),
                    stores.keys().orElseThrow(() -> new IllegalArgumentException("there is no key")),
                    stores.trusted(),
                    settings.get(listener, CLIENT_AUTH),
                    Set.copyOf(settings.get(listener, PROTOCOLS)),
                    List.copyOf(settings.get(listener, SUITES)),
                    SslPrincipalMapper.fromRules(settings.get(listener, NAMES)),
                    Stream.of(KEYSTORE, TRUSTSTORE)
                            .flatMap(key -> settings.get(listener, key).stream())
                            .map(Path::of)
                            .toList()));
        } catch (IllegalArgumentException unusable) {
            settings.problem("listener " + listener + " cannot encrypt: " + unusable.getMessage());
            return Optional.empty();
        }
    }

    /** Returns the engine that is set with this listener's prefix, or else for the node. */
    static TlsEngine engine(Settings settings, String listener) {
        String name = settings.own(listener, ENGINE).orElseGet(() -> settings.get(ENGINE));
        return TlsEngine.valueOf(name.toUpperCase(Locale.ROOT));
    }

    /** Returns the settings that handshakes need. */
    public TlsSettings toSettings() {
        ClientAuth auth =
                switch (clientAuth) {
                    case "required" -> ClientAuth.REQUIRE;
                    case "requested" -> ClientAuth.OPTIONAL;
                    default -> ClientAuth.NONE;
                };
        return new TlsSettings(engine, keys, trusted, auth, auth != ClientAuth.NONE, protocols, cipherSuites);
    }

    private static String own(ListenerAddress listener, Key<?> key) {
        return "listener.name." + listener.name().toLowerCase(Locale.ROOT) + "." + key.name();
    }

    /**
     * Returns the stores that are set with this listener's prefix. Reports a problem and returns none if they are
     * unusable.
     */
    static TlsStores ownStores(Settings settings, String listener) {
        try {
            return TlsStores.of(storeSettings(key -> settings.own(listener, key).orElse(null)));
        } catch (IllegalArgumentException unusable) {
            settings.problem("listener.name." + listener + ".ssl.*: " + unusable.getMessage());
            return TlsStores.of(Map.of());
        }
    }

    /** Returns the files of {@link #ownStores}. */
    static List<Path> ownFiles(Settings settings, String listener) {
        return Stream.of(KEYSTORE, TRUSTSTORE)
                .flatMap(key -> settings.own(listener, key).flatMap(file -> file).stream())
                .map(Path::of)
                .toList();
    }

    private static Map<String, String> storeSettings(Function<Key<?>, @Nullable Object> values) {
        Map<String, String> set = new HashMap<>();
        for (Key<?> key : STORE_KEYS) {
            Object value = values.apply(key);
            Object text = value instanceof Optional<?> maybe ? maybe.orElse(null) : value;
            if (text != null) {
                set.put(key.name(), text.toString());
            }
        }
        nameType(set, KEYSTORE, KEYSTORE_TYPE);
        nameType(set, TRUSTSTORE, TRUSTSTORE_TYPE);
        return set;
    }

    /**
     * Sets the store type to PEM if the file is PEM and the type is the default. The JVM detects JKS and PKCS12 itself.
     */
    private static void nameType(Map<String, String> set, Key<?> location, Key<String> type) {
        String file = set.get(location.name());
        if (file != null
                && type.fallback().equals(set.getOrDefault(type.name(), type.fallback()))
                && isPem(Path.of(file))) {
            set.put(type.name(), PEM);
        }
    }

    private static boolean isPem(Path file) {
        try (InputStream bytes = Files.newInputStream(file)) {
            return new String(bytes.readNBytes(PEM_PREFACE_BYTES), StandardCharsets.ISO_8859_1).contains(PEM_BEGINS);
        } catch (IOException unreadable) {
            return false; // reading the whole file reports the cause
        }
    }

    /** Returns true if a certificate of the listener is valid for an IP address. */
    public boolean namesIpAddress() {
        for (X509Certificate certificate : certificates()) {
            try {
                Collection<List<?>> names = certificate.getSubjectAlternativeNames();
                if (names != null
                        && names.stream().anyMatch(name -> name.getFirst().equals(IP_ADDRESS))) {
                    return true;
                }
            } catch (CertificateParsingException malformed) {
                // Clients cannot verify an address with it either.
            }
        }
        return false;
    }

    private List<X509Certificate> certificates() {
        return certificatesOf(keys);
    }

    /** Returns the certificates that a key store can present. */
    public static List<X509Certificate> certificatesOf(KeyManagerFactory keys) {
        X509KeyManager store = (X509KeyManager) keys.getKeyManagers()[0];
        return Stream.of("RSA", "EC", "EdDSA")
                .map(type -> store.getServerAliases(type, null))
                .filter(Objects::nonNull)
                .flatMap(Stream::of)
                .map(alias -> store.getCertificateChain(alias)[0])
                .toList();
    }

    /** Returns true if every certificate that the listener can present has expired. */
    public boolean isExpired() {
        List<Instant> ends =
                certificates().stream().map(it -> it.getNotAfter().toInstant()).toList();
        return !ends.isEmpty() && ends.stream().allMatch(Instant.now()::isAfter);
    }
}
