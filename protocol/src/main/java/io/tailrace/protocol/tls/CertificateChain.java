// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.tls;

import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** A certificate, followed by its issuers. */
public record CertificateChain(List<X509Certificate> certificates) {

    private static final Comparator<X509Certificate> BY_EXPIRY = Comparator.comparing(X509Certificate::getNotAfter);

    /** Finds the key's certificate and its issuers, and omits all others. Certificates that are in order stay so. */
    static Optional<CertificateChain> of(PrivateKey key, List<X509Certificate> all) {
        List<X509Certificate> own = all.stream()
                .filter(it -> PrivateKeys.matches(key, it.getPublicKey()))
                .toList();
        if (own.equals(all.subList(0, 1))
                && IntStream.range(1, all.size()).allMatch(i -> namesIssuer(all.get(i - 1), all.get(i)))) {
            return Optional.of(new CertificateChain(all));
        }
        List<X509Certificate> chain = new ArrayList<>();
        Optional<X509Certificate> next = own.stream().max(BY_EXPIRY);
        while (next.isPresent()) {
            X509Certificate last = next.get();
            chain.add(last);
            // A cross-signed authority serves more clients than its self-signed twin.
            next = all.stream()
                    .filter(it -> !chain.contains(it) && namesIssuer(last, it) && !isSelfIssued(last))
                    .max(Comparator.comparing((X509Certificate it) -> isIssuer(last, it))
                            .thenComparing(it -> !isSelfIssued(it))
                            .thenComparing(BY_EXPIRY));
        }
        return chain.isEmpty() ? Optional.empty() : Optional.of(new CertificateChain(List.copyOf(chain)));
    }

    public X509Certificate first() {
        return certificates.get(0);
    }

    public X509Certificate last() {
        return certificates.get(certificates.size() - 1);
    }

    /** Returns the issuers without the root, of which peers use their own copy. */
    public List<X509Certificate> intermediates() {
        return certificates.stream().skip(1).filter(it -> !isSelfIssued(it)).toList();
    }

    public static boolean isSelfIssued(X509Certificate certificate) {
        return namesIssuer(certificate, certificate);
    }

    private static boolean namesIssuer(X509Certificate certificate, X509Certificate issuer) {
        return certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal());
    }

    /** Returns true if the issuer has signed the certificate. The name decides if the JVM lacks the algorithm. */
    public static boolean isIssuer(X509Certificate certificate, X509Certificate issuer) {
        if (!namesIssuer(certificate, issuer)) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return e instanceof NoSuchAlgorithmException
                    || String.valueOf(e.getMessage()).contains("Curve not supported");
        }
    }
}
