// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import io.netty.handler.ssl.OpenSslSession;
import io.tailrace.broker.tls.TlsContext;
import io.tailrace.gateway.access.Basis;
import io.tailrace.gateway.access.Logout;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Checks the certificates of the HTTP ports' clients again, when one expires or its port gets another trust store. */
public record ClientCertificates(Optional<TlsContext> httpPort, Optional<TlsContext> browserPort) {

    private static final String SESSION_KEY = "tailrace.certificate";

    /** The name that the JVM passes for a handshake whose cipher suite implies no type of key. */
    private static final String AUTH_TYPE = "UNKNOWN";

    /** Returns a basis that holds while a new handshake would accept the session's certificate, if it has one. */
    Basis basis(SSLSession session, boolean isBrowserPort) {
        if (session.getValue(SESSION_KEY) instanceof Basis known) {
            return known;
        }
        TlsContext port = (isBrowserPort ? browserPort : httpPort).orElse(null);
        if (port == null || !hasCertificate(session)) {
            return Basis.NONE;
        }
        try {
            Basis chain = new Chain(
                    port,
                    Arrays.stream(session.getPeerCertificates())
                            .map(X509Certificate.class::cast)
                            .toArray(X509Certificate[]::new));
            session.putValue(SESSION_KEY, chain);
            return chain;
        } catch (SSLPeerUnverifiedException without) {
            return Basis.NONE;
        }
    }

    /**
     * Returns true if the client has sent a certificate. Without one, {@code getPeerCertificates} throws, which is
     * expensive for each request. Only BoringSSL's sessions have a check that does not throw.
     */
    static boolean hasCertificate(@Nullable SSLSession session) {
        if (session instanceof OpenSslSession nativeSession) {
            return nativeSession.hasPeerCertificates();
        }
        try {
            return session != null && session.getPeerCertificates().length > 0;
        } catch (SSLPeerUnverifiedException none) {
            return false;
        }
    }

    /** Returns a value that differs after each change of a trust store. */
    Object version() {
        return List.of(httpPort.flatMap(it -> it.settings().trusted()), browserPort.flatMap(it -> it.settings()
                .trusted()));
    }

    /** Connections on several event loops can share a resumed session. */
    private static final class Chain implements Basis {

        private final TlsContext port;
        private final X509Certificate[] certificates;
        private final boolean hadTrustStore;
        private Optional<TrustManagerFactory> checkedWith = Optional.empty();
        private long checkedUntilMs = Long.MIN_VALUE;
        private boolean isTrusted;

        Chain(TlsContext port, X509Certificate[] certificates) {
            this.port = port;
            this.certificates = certificates;
            this.hadTrustStore = port.settings().trusted().isPresent();
        }

        @Override
        public synchronized @Nullable Logout whyEnded() {
            Optional<TrustManagerFactory> trusted = port.settings().trusted();
            long nowMs = System.currentTimeMillis();
            if (nowMs > checkedUntilMs || !trusted.equals(checkedWith)) {
                checkedWith = trusted;
                checkedUntilMs = Arrays.stream(certificates)
                        .mapToLong(it -> it.getNotAfter().toInstant().toEpochMilli())
                        .filter(endMs -> endMs >= nowMs)
                        .min()
                        .orElse(Long.MAX_VALUE);
                isTrusted = isTrustedBy(trusted);
            }
            return isTrusted ? null : Logout.CERTIFICATE_UNTRUSTED;
        }

        private boolean isTrustedBy(Optional<TrustManagerFactory> trusted) {
            try {
                if (trusted.isEmpty()) { // The JVM's own authorities do not change.
                    certificates[0].checkValidity();
                    return !hadTrustStore;
                }
                X509TrustManager manager = (X509TrustManager) trusted.get().getTrustManagers()[0];
                if (manager.getAcceptedIssuers().length == 0) {
                    return false;
                }
                manager.checkClientTrusted(certificates, AUTH_TYPE);
                return true;
            } catch (CertificateException rejected) {
                return false;
            }
        }
    }
}
