// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.trust;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts peers that prove that they know the cluster's secret, and certificates that the operator trusts. TLS itself proves that
 * the peer owns the certificate's key.
 */
final class KnownNodes extends X509ExtendedTrustManager {

    private final List<KeyProof> proofs;
    private final Optional<X509TrustManager> vouched;

    /**
     * @param proofs one for each secret that this node accepts
     * @param vouched the operator's trust manager, for certificates that are not derived from the secret; empty if none
     *     is configured
     */
    KnownNodes(List<KeyProof> proofs, Optional<X509TrustManager> vouched) {
        this.proofs = proofs;
        this.vouched = vouched;
    }

    /**
     * Checks every peer as a client. A node takes both roles, so its certificate must allow client authentication, as
     * in Kafka.
     */
    private void check(X509Certificate[] chain, String authType) throws CertificateException {
        if (chain.length > 0 && proofs.stream().anyMatch(it -> NodeCertificate.isProved(chain[0], it))) {
            return;
        }
        X509TrustManager operators = vouched.orElseThrow(
                () -> new CertificateException("its certificate does not prove that it knows the cluster's secret"));
        operators.checkClientTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, @Nullable Socket socket)
            throws CertificateException {
        check(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, @Nullable SSLEngine engine)
            throws CertificateException {
        check(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, @Nullable Socket socket)
            throws CertificateException {
        check(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, @Nullable SSLEngine engine)
            throws CertificateException {
        check(chain, authType);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
