// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.access.Access;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the credentials of Basic authentication, which a client sends with every request.
 *
 * <p>A verified password is trusted for five seconds, so it still works for that long after it is changed. It is then
 * hashed again only if the user's stored credential has changed, because hashing delays a request by milliseconds.
 * Belongs to one event loop.
 */
final class PasswordCache {

    private static final long TRUST_NS = TimeUnit.SECONDS.toNanos(5);
    private static final int MAX_ENTRIES = 1_000;
    private static final byte[] FINGERPRINT_LABEL = "password cache".getBytes(UTF_8);

    /** @param fingerprint identifies the stored credential that the password has matched; empty if that is unknown */
    private record Entry(KafkaPrincipal principal, Optional<ByteBuffer> fingerprint, long untilNs) {}

    private final Access access;

    /** The verified credentials, oldest first. */
    private final SequencedMap<String, Entry> entries = new LinkedHashMap<>();

    PasswordCache(Access access) {
        this.access = access;
    }

    /** Returns the user of credentials that are still trusted, or null if they must be verified. */
    @Nullable
    KafkaPrincipal trusted(String credentials) {
        Entry known = entries.get(credentials);
        return known != null && known.untilNs - System.nanoTime() > 0 ? known.principal : null;
    }

    /**
     * Returns the user, or fails with a message for the client.
     *
     * @param credentials {@code name:password} in Base64
     */
    Future<KafkaPrincipal> verify(String credentials) {
        String pair;
        try {
            pair = new String(Base64.getDecoder().decode(credentials), UTF_8);
        } catch (IllegalArgumentException garbled) {
            return Future.failedFuture("the name and the password are not in Base64");
        }
        int colon = pair.indexOf(':');
        String user = pair.substring(0, Math.max(0, colon));
        Optional<ByteBuffer> before = fingerprint(user);
        Entry known = entries.get(credentials);
        if (known != null && before.isPresent() && before.equals(known.fingerprint)) {
            return trust(credentials, user, before);
        }
        // If the stored credential changes during the check, the password may have matched either one.
        return access.verifyPassword(user, pair.substring(colon + 1))
                .compose(isRight -> isRight
                        ? trust(credentials, user, before.equals(fingerprint(user)) ? before : Optional.empty())
                        : Future.failedFuture("wrong name or password"));
    }

    private Optional<ByteBuffer> fingerprint(String user) {
        return access.sign(user, FINGERPRINT_LABEL).map(ByteBuffer::wrap);
    }

    private Future<KafkaPrincipal> trust(String credentials, String user, Optional<ByteBuffer> fingerprint) {
        KafkaPrincipal principal = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user);
        entries.putLast(credentials, new Entry(principal, fingerprint, System.nanoTime() + TRUST_NS));
        if (entries.size() > MAX_ENTRIES) {
            entries.pollFirstEntry();
        }
        return Future.succeededFuture(principal);
    }
}
