// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tls;

import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslCachingX509KeyManagerFactory;
import io.netty.handler.ssl.OpenSslCertificateCompressionConfig;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.Security;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.X509KeyManager;

/**
 * Loads BoringSSL, and tells which settings it can follow. It never gets a version or cipher suite that the JVM has disabled,
 * so {@code jdk.tls.disabledAlgorithms} limits these for both engines.
 */
public final class BoringSsl {
    private static final String TLS_1_2 = "TLSv1.2";
    private static final String TLS_1_3 = "TLSv1.3";

    /** The cipher suites of TLS 1.3, the fastest first. BoringSSL always enables all of them. */
    public static final List<String> TLS_1_3_SUITES =
            List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

    private static final List<String> UNSUPPORTED_KEY_TYPES = List.of("EdDSA", "RSASSA-PSS", "DSA");
    private static final String SIGNATURE_SCHEMES = "jdk.tls.server.SignatureSchemes";

    private BoringSsl() {}

    /** Loads the library if that has not been tried yet, which blocks. Returns the cause if it is not available. */
    public static Optional<String> load() {
        if (runsOnMusl()) {
            return Optional.of("it is built for glibc, and this JVM uses musl");
        }
        try {
            return Optional.ofNullable(OpenSsl.unavailabilityCause()).map(BoringSsl::describe);
        } catch (LinkageError e) {
            return Optional.of(Objects.requireNonNullElse(e.getCause(), e).toString());
        }
    }

    /** Netty tries several file names, and attaches each failure. Only that of a file which exists tells the cause. */
    private static String describe(Throwable failure) {
        return Stream.of(failure.getSuppressed())
                .filter(it -> !(it.getCause() instanceof FileNotFoundException))
                .findFirst()
                .map(it -> Objects.requireNonNullElse(it.getCause(), it))
                .orElse(failure)
                .toString();
    }

    /** With musl, a library for glibc may load, and then crash the process at a missing symbol. */
    private static boolean runsOnMusl() {
        try {
            return Files.readString(Path.of("/proc/self/maps"), StandardCharsets.ISO_8859_1)
                    .contains("/ld-musl-");
        } catch (IOException notLinux) {
            return false;
        }
    }

    /** Returns why BoringSSL needs the operator's consent: with it, the port would behave differently than with the JVM's TLS. */
    static Optional<String> caveat(TlsSettings settings) {
        if (settings.verifiesForeignKeys()) {
            return Optional.of(
                    "BoringSSL verifies only peers with RSA, P-256 or P-384 keys. If yours have no others, set ssl.engine=native");
        }
        String provider = Security.getProviders()[0].getName();
        if (!provider.equals("SUN")) {
            return Optional.of("the JVM prefers the security provider " + provider);
        }
        return Optional.ofNullable(System.getProperty(SIGNATURE_SCHEMES))
                .map(any -> "BoringSSL ignores " + SIGNATURE_SCHEMES);
    }

    /**
     * Returns why BoringSSL cannot follow the settings. The library must be loaded.
     *
     * @param jvm the versions and cipher suites that the JVM enables by default
     */
    static Optional<String> obstacle(TlsSettings settings, SSLParameters jvm) {
        for (String protocol : settings.protocols()) {
            if (!List.of(TLS_1_2, TLS_1_3).contains(protocol)
                    || !List.of(jvm.getProtocols()).contains(protocol)) {
                return Optional.of("ssl.enabled.protocols has " + protocol);
            }
        }
        List<String> suites = cipherSuites(settings, jvm);
        for (String suite : settings.cipherSuites()) {
            if (!suites.contains(suite)) {
                return Optional.of("ssl.cipher.suites has " + suite);
            }
        }
        List<String> protocols = protocols(settings, suites);
        if (protocols.isEmpty()) {
            return Optional.of("no cipher suite fits ssl.enabled.protocols");
        }
        if (protocols.contains(TLS_1_3) && !suites.containsAll(TLS_1_3_SUITES)) {
            return Optional.of("only some cipher suites of TLS 1.3 are enabled");
        }
        return keyObstacle((X509KeyManager) settings.keys().getKeyManagers()[0]);
    }

    private static Optional<String> keyObstacle(X509KeyManager keys) {
        List<PrivateKey> all = Stream.concat(Stream.of("RSA", "EC"), UNSUPPORTED_KEY_TYPES.stream())
                .map(type -> keys.getServerAliases(type, null))
                .filter(Objects::nonNull)
                .flatMap(Stream::of)
                .map(keys::getPrivateKey)
                .toList();
        for (PrivateKey key : all) {
            if (UNSUPPORTED_KEY_TYPES.contains(key.getAlgorithm())) {
                return Optional.of("the key store has a key of type " + key.getAlgorithm());
            }
            if (key.getEncoded() == null) {
                return Optional.of("the private key cannot leave its store");
            }
        }
        return Optional.empty();
    }

    /** Makes a builder use BoringSSL. The settings must have no {@link #obstacle}. */
    static void configure(SslContextBuilder builder, TlsSettings settings, SSLParameters jvm) {
        List<String> suites = cipherSuites(settings, jvm);
        // A handler frees its engine when it leaves the pipeline. With this provider, the collector frees replaced
        // contexts.
        builder.sslProvider(SslProvider.OPENSSL)
                // Otherwise each handshake would parse the key again, and compress the certificates.
                .keyManager(new OpenSslCachingX509KeyManagerFactory(settings.keys()))
                .option(
                        OpenSslContextOption.CERTIFICATE_COMPRESSION_ALGORITHMS,
                        OpenSslCertificateCompressionConfig.newBuilder().build())
                .protocols(protocols(settings, suites))
                .ciphers(suites);
    }

    private static List<String> cipherSuites(TlsSettings settings, SSLParameters jvm) {
        List<String> allowed = List.of(jvm.getCipherSuites());
        List<String> wanted = settings.cipherSuites().isEmpty() ? allowed : settings.cipherSuites();
        return wanted.stream()
                .filter(allowed::contains)
                .filter(OpenSsl::isCipherSuiteAvailable)
                .toList();
    }

    /** Omits a version that has no cipher suite, so that BoringSSL does not use its own defaults for it. */
    private static List<String> protocols(TlsSettings settings, List<String> suites) {
        return suites.stream()
                .map(suite -> TLS_1_3_SUITES.contains(suite) ? TLS_1_3 : TLS_1_2)
                .distinct()
                .filter(settings.protocols()::contains)
                .toList();
    }
}
