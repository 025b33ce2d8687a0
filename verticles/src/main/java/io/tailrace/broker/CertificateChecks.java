// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.health.ProblemCode;
import io.tailrace.protocol.tls.CertificateChain;
import io.tailrace.protocol.tls.TlsIdentity;
import io.tailrace.protocol.tls.TlsTrust;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;

/** Predicts from certificates alone whether peers will accept them. */
final class CertificateChecks {

    /** A certificate is reported this long before it expires, or in the last fifth of a shorter life. */
    private static final Duration NOTICE = Duration.ofDays(14);

    /** The extended key usages serverAuth and anyExtendedKeyUsage (RFC 5280). */
    private static final Set<String> SERVER_USAGES = Set.of("1.3.6.1.5.5.7.3.1", "2.5.29.37.0");

    /** The bits of digitalSignature, keyEncipherment and keyAgreement. */
    private static final List<Integer> HANDSHAKE_USAGES = List.of(0, 2, 4);

    /** The types dNSName and iPAddress of alternative names. */
    private static final Set<Object> HOST_TYPES = Set.of(2, 7);

    private CertificateChecks() {}

    /** Returns why {@code next} must not replace {@code current}. A defect that both have is no reason. */
    static Optional<String> refusal(TlsIdentity current, TlsIdentity next, boolean servesClients, Instant now) {
        Stream<Function<CertificateChain, Optional<String>>> checks = Stream.of(
                chain -> outsideDates(chain, now),
                CertificateChecks::wrongSignature,
                chain -> servesClients ? wrongPurpose(chain) : Optional.empty(),
                chain -> servesClients ? lostIssuer(current, chain) : Optional.empty());
        return next.lack().or(() -> newDamage(current.damage(), next.damage())).or(() -> checks.filter(
                        check -> ofAll(current, check).isEmpty())
                .flatMap(check -> ofAll(next, check).stream())
                .findFirst());
    }

    static Optional<String> refusal(TlsTrust current, TlsTrust next, boolean verifiesPeers) {
        return verifiesPeers ? next.lack().or(() -> newDamage(current.damage(), next.damage())) : Optional.empty();
    }

    private static Optional<String> newDamage(List<String> current, List<String> next) {
        return next.size() > current.size() ? Optional.of(next.getLast()) : Optional.empty();
    }

    /** Returns why peers reject a store that is in use, apart from its expiry. */
    static Optional<String> defect(TlsIdentity identity, boolean servesClients, Instant now) {
        // Java's clients ignore the purpose of a certificate that they trust directly.
        return identity.lack()
                .or(() -> ofAll(identity, chain -> notYetValid(chain, now)
                        .or(() -> servesClients && !CertificateChain.isSelfIssued(chain.first())
                                ? wrongPurpose(chain)
                                : Optional.empty())));
    }

    /** Returns a defect only if all chains have one, because a store may keep an old entry beside its successor. */
    private static Optional<String> ofAll(TlsIdentity identity, Function<CertificateChain, Optional<String>> check) {
        List<String> defects = identity.chains().stream()
                .flatMap(it -> check.apply(it).stream())
                .toList();
        return defects.size() < identity.chains().size()
                ? Optional.empty()
                : defects.stream().findFirst().map(it -> identity.source() + ": " + it);
    }

    private static Optional<String> outsideDates(CertificateChain chain, Instant now) {
        X509Certificate first = firstToExpire(chain);
        return now.isAfter(end(first))
                ? Optional.of(name(first) + " has expired at " + end(first))
                : notYetValid(chain, now);
    }

    private static Optional<String> notYetValid(CertificateChain chain, Instant now) {
        return Stream.concat(Stream.of(chain.first()), chain.intermediates().stream())
                .filter(it -> now.isBefore(start(it)))
                .findFirst()
                .map(it -> name(it) + " is not valid before " + start(it));
    }

    private static Optional<String> wrongSignature(CertificateChain chain) {
        List<X509Certificate> all = chain.certificates();
        return IntStream.range(0, all.size() - 1)
                .filter(i -> !CertificateChain.isSelfIssued(all.get(i)))
                .filter(i -> all.stream().noneMatch(issuer -> CertificateChain.isIssuer(all.get(i), issuer)))
                .mapToObj(i -> name(all.get(i)) + " is damaged, or was not signed with " + name(all.get(i + 1)))
                .findFirst();
    }

    private static Optional<String> wrongPurpose(CertificateChain chain) {
        X509Certificate own = chain.first();
        boolean[] usages = own.getKeyUsage();
        if (usages != null && HANDSHAKE_USAGES.stream().noneMatch(bit -> usages[bit])) {
            return Optional.of(name(own) + " is not for servers: its key usage lacks digitalSignature");
        }
        try {
            return Optional.ofNullable(own.getExtendedKeyUsage())
                    .filter(it -> Collections.disjoint(it, SERVER_USAGES))
                    .map(any -> name(own) + " is not for servers: its extended key usage lacks serverAuth");
        } catch (CertificateParsingException e) {
            return Optional.of(name(own) + " is damaged: " + e.getMessage());
        }
    }

    /** Only the certificate's own issuer counts, because authorities do drop the cross-signed roots above it. */
    private static Optional<String> lostIssuer(TlsIdentity current, CertificateChain next) {
        return intermediates(current)
                .filter(it -> next.certificates().size() == 1 && CertificateChain.isIssuer(next.first(), it))
                .findFirst()
                .map(it -> "the chain lacks " + name(it) + ", which has issued the new one; use the full chain");
    }

    private static Stream<X509Certificate> intermediates(TlsIdentity identity) {
        return identity.chains().stream().flatMap(it -> it.intermediates().stream());
    }

    /** Returns the differences that may lock clients out, but may also be deliberate. */
    static List<String> losses(TlsIdentity old, TlsIdentity next) {
        List<String> losses = new ArrayList<>();
        Set<String> kept = hosts(next);
        List<String> lost = hosts(old).stream()
                .filter(it -> !kept.contains(it) && !kept.contains(it.replaceFirst("^[^.]+", "*")))
                .toList();
        if (!lost.isEmpty()) {
            losses.add("no longer names " + String.join(", ", lost));
        }
        for (CertificateChain chain : next.chains()) {
            boolean isAlone = chain.certificates().size() == 1 && !CertificateChain.isSelfIssued(chain.first());
            boolean isSameIssuer = old.chains().stream().anyMatch(it -> it.last()
                    .getIssuerX500Principal()
                    .equals(chain.last().getIssuerX500Principal()));
            if (!isSameIssuer
                    && (isAlone || intermediates(old).anyMatch(it -> CertificateChain.isIssuer(chain.last(), it)))) {
                losses.add("comes without its issuer " + chain.last().getIssuerX500Principal());
            }
        }
        return losses;
    }

    private static Set<String> hosts(TlsIdentity identity) {
        Set<String> hosts = new TreeSet<>();
        for (CertificateChain chain : identity.chains()) {
            try {
                Stream.ofNullable(chain.first().getSubjectAlternativeNames())
                        .flatMap(Collection::stream)
                        .filter(name -> HOST_TYPES.contains(name.getFirst()))
                        .forEach(name -> hosts.add(name.get(1).toString().toLowerCase(Locale.ROOT)));
            } catch (CertificateParsingException malformed) {
                // Clients cannot verify a name with it either.
            }
        }
        return hosts;
    }

    /** Returns the certificate at whose expiry the store has no valid chain left. */
    static Optional<X509Certificate> firstToExpire(TlsIdentity identity) {
        return identity.chains().stream()
                .map(CertificateChecks::firstToExpire)
                .max(Comparator.comparing(CertificateChecks::end));
    }

    private static X509Certificate firstToExpire(CertificateChain chain) {
        X509Certificate first = chain.first();
        for (X509Certificate issuer : chain.intermediates()) {
            // Clients have their own copy of a public root, and ignore a cross-signed one.
            if (end(issuer).isBefore(end(first)) && !PublicRoots.NAMES.contains(issuer.getSubjectX500Principal())) {
                first = issuer;
            }
        }
        return first;
    }

    /** Returns the trusted certificate that soon expires without a successor. The JVM goes on trusting expired ones. */
    static Optional<X509Certificate> expiring(TlsTrust trust, Instant now) {
        return trust.certificates().stream()
                .filter(it -> isDue(start(it), end(it), now) && !now.isAfter(end(it)))
                .filter(it -> trust.certificates().stream()
                        .noneMatch(other -> other.getSubjectX500Principal().equals(it.getSubjectX500Principal())
                                && end(other).isAfter(end(it))))
                .min(Comparator.comparing(CertificateChecks::end));
    }

    static Optional<Problem> expiry(int nodeId, String subject, Instant start, Instant end, Instant now) {
        if (now.isAfter(end)) {
            return Optional.of(ProblemCode.CERTIFICATE_EXPIRED.at(nodeId, subject + " has expired at " + end));
        }
        return isDue(start, end, now)
                ? Optional.of(ProblemCode.CERTIFICATE_EXPIRING.at(nodeId, subject + " expires at " + end))
                : Optional.empty();
    }

    private static boolean isDue(Instant start, Instant end, Instant now) {
        return now.isAfter(end.minus(
                Collections.min(List.of(NOTICE, Duration.between(start, end).dividedBy(5)))));
    }

    static String name(X509Certificate certificate) {
        return ("the certificate " + certificate.getSubjectX500Principal()).strip();
    }

    static Instant start(X509Certificate certificate) {
        return certificate.getNotBefore().toInstant();
    }

    static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    /** The authorities that the JVM trusts. The first use reads a file, and few nodes need it. */
    private static final class PublicRoots {

        static final Set<X500Principal> NAMES = read();

        private static Set<X500Principal> read() {
            try {
                TrustManagerFactory defaults =
                        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
                defaults.init((KeyStore) null);
                return Stream.of(((X509TrustManager) defaults.getTrustManagers()[0]).getAcceptedIssuers())
                        .map(X509Certificate::getSubjectX500Principal)
                        .collect(Collectors.toUnmodifiableSet());
            } catch (GeneralSecurityException unreadable) {
                return Set.of(); // the dates of all issuers then count
            }
        }
    }
}
