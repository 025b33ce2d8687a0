// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tls;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.tailrace.broker.tls.TlsContext.Role;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Netty's context for some settings, with the engine that suits them.
 *
 * @param description names the engine, and the reason if that is the JVM's
 * @param lacksLibrary true if BoringSSL was wanted, and does not work here
 */
record EngineContext(SslContext netty, String description, boolean lacksLibrary) {
    /** The JVM's default. It applies to TLS 1.2; BoringSSL's tickets of TLS 1.3 last two days. */
    private static final int SESSION_TIMEOUT_S = 86_400;

    /**
     * Chooses the engine and creates the context. It blocks.
     *
     * @throws SSLException if the settings force BoringSSL, and it cannot follow them
     */
    static EngineContext create(Role role, TlsSettings settings) throws SSLException, GeneralSecurityException {
        return create(role, settings, EngineContext::withBoringSsl);
    }

    /** Creates a context of BoringSSL. */
    interface NativeFactory {
        SslContext create(Role role, TlsSettings settings, SSLEngine jvm) throws SSLException, GeneralSecurityException;
    }

    static EngineContext create(Role role, TlsSettings settings, NativeFactory boringSsl)
            throws SSLException, GeneralSecurityException {
        SSLContext defaults = SSLContext.getInstance("TLS");
        defaults.init(null, new TrustManager[0], null);
        SSLEngine jvm = defaults.createSSLEngine();

        Optional<String> unwanted =
                switch (settings.engine()) {
                    case AUTO -> BoringSsl.caveat(settings);
                    case NATIVE -> Optional.empty();
                    case JVM -> Optional.of("ssl.engine is jvm");
                };
        Optional<String> unavailable = unwanted.isPresent()
                ? Optional.empty()
                : BoringSsl.load().map(cause -> "BoringSSL does not load: " + cause);
        Optional<String> reason = (unwanted.isPresent() ? unwanted : unavailable)
                .or(() -> BoringSsl.obstacle(settings, jvm.getSSLParameters()));
        if (reason.isEmpty()) {
            try {
                return new EngineContext(boringSsl.create(role, settings, jvm), "BoringSSL", false);
            } catch (SSLException | RuntimeException | LinkageError e) {
                // A library that loads may still not work on this processor.
                unavailable = Optional.of("BoringSSL fails: " + e + (e.getCause() == null ? "" : ": " + e.getCause()));
                reason = unavailable;
            }
        }
        if (settings.engine() == TlsEngine.NATIVE) {
            throw new SSLException(
                    "ssl.engine is native, but " + reason.get() + ". Set it to auto to allow the JVM's TLS");
        }
        return new EngineContext(
                withJvm(role, settings, jvm), "the JVM's TLS, because " + reason.get(), unavailable.isPresent());
    }

    private static SslContext withBoringSsl(Role role, TlsSettings settings, SSLEngine jvm)
            throws SSLException, GeneralSecurityException {
        SslContextBuilder builder = builder(role, settings).sessionTimeout(SESSION_TIMEOUT_S);
        BoringSsl.configure(builder, settings, jvm.getSSLParameters());
        if (role == Role.HTTP_SERVER) {
            builder.applicationProtocolConfig(
                    http(SelectorFailureBehavior.NO_ADVERTISE, SelectedListenerFailureBehavior.ACCEPT));
        }
        SslContext context = builder.build();
        // Clients keep their sessions in tickets, which take no memory here. BoringSSL creates and rotates the keys for
        // each context, unless TlsContext sets shared ones.
        OpenSslSessionContext sessions = (OpenSslSessionContext) context.sessionContext();
        sessions.setSessionCacheEnabled(false);
        sessions.setTicketKeys();
        return context;
    }

    private static SslContext withJvm(Role role, TlsSettings settings, SSLEngine jvm)
            throws SSLException, GeneralSecurityException {
        List<String> suites =
                settings.cipherSuites().isEmpty() ? List.of(jvm.getEnabledCipherSuites()) : settings.cipherSuites();
        SslContextBuilder builder = builder(role, settings)
                .sslProvider(SslProvider.JDK)
                .protocols(Stream.of(jvm.getSupportedProtocols())
                        .filter(settings.protocols()::contains)
                        .toList())
                .ciphers(suites.stream()
                        .filter(List.of(jvm.getSupportedCipherSuites())::contains)
                        .toList());
        if (role == Role.HTTP_SERVER) {
            builder.applicationProtocolConfig(
                    http(SelectorFailureBehavior.FATAL_ALERT, SelectedListenerFailureBehavior.FATAL_ALERT));
        }
        return builder.build();
    }

    private static ApplicationProtocolConfig http(
            SelectorFailureBehavior asServer, SelectedListenerFailureBehavior asClient) {
        return new ApplicationProtocolConfig(Protocol.ALPN, asServer, asClient, "h2", "http/1.1", "http/1.0");
    }

    private static SslContextBuilder builder(Role role, TlsSettings settings) throws GeneralSecurityException {
        SslContextBuilder builder = role == Role.NODE_CLIENT
                ? SslContextBuilder.forClient().keyManager(settings.keys()).endpointIdentificationAlgorithm(null)
                : SslContextBuilder.forServer(settings.keys()).clientAuth(settings.clientAuth());
        return builder.trustManager(new ResumedSessionTrust(
                (X509ExtendedTrustManager) trusted(settings).getTrustManagers()[0]));
    }

    private static TrustManagerFactory trusted(TlsSettings settings) throws GeneralSecurityException {
        if (settings.trusted().isPresent()) {
            return settings.trusted().get();
        }
        TrustManagerFactory defaults = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        // A port that verifies no client need not read the JVM's trusted certificates.
        defaults.init(settings.clientAuth() == ClientAuth.NONE ? emptyStore() : null);
        return defaults;
    }

    private static KeyStore emptyStore() throws GeneralSecurityException {
        return KeyStore.Builder.newInstance("JKS", null, new KeyStore.PasswordProtection(new char[0]))
                .getKeyStore();
    }
}
