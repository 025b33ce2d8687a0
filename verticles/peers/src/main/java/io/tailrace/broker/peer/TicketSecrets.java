// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * The secrets behind the session tickets of HTTPS, as one node knows them. Any node may create one, and nodes merge their
 * sets, so they need no leader and no common clock. Not thread-safe.
 */
final class TicketSecrets {

    /** A secret encrypts new tickets for this long. */
    static final long ROTATION_MS = TimeUnit.HOURS.toMillis(1);

    /** A secret decrypts tickets up to this age. */
    static final long LIFETIME_MS = TimeUnit.HOURS.toMillis(24);

    /** Leaves room for nodes that create secrets at once, or apart from each other. Beyond it, the oldest are dropped. */
    static final int MAX_SECRETS = 128;

    static final int SECRET_BYTES = 32;

    /** The request and the response of an exchange. */
    record Snapshot(List<Secret> secrets) {}

    record Secret(ByteBuffer bytes, long ageMs) {}

    private final RandomGenerator random;
    private final Map<ByteBuffer, Long> createdMs = new HashMap<>();

    TicketSecrets(RandomGenerator random) {
        this.random = random;
    }

    /** Drops the expired secrets, and creates one if none is young enough to encrypt. */
    void rotate(long nowMs) {
        if (createdMs.values().stream().allMatch(it -> nowMs - it >= ROTATION_MS)) {
            byte[] bytes = new byte[SECRET_BYTES];
            random.nextBytes(bytes);
            createdMs.put(ByteBuffer.wrap(bytes).asReadOnlyBuffer(), nowMs);
        }
        trim(nowMs);
    }

    /**
     * Adds the secrets of another node. A known secret keeps its age, so that delayed messages do not prolong its life.
     *
     * @throws IllegalArgumentException if a secret is malformed; nothing changes then
     */
    void merge(Snapshot other, long nowMs) {
        if (other.secrets().stream().anyMatch(it -> it.bytes().remaining() != SECRET_BYTES || it.ageMs() < 0)) {
            throw new IllegalArgumentException("a ticket secret has a wrong length or a negative age");
        }
        other.secrets().forEach(it -> createdMs.putIfAbsent(it.bytes().asReadOnlyBuffer(), nowMs - it.ageMs()));
        trim(nowMs);
    }

    private void trim(long nowMs) {
        createdMs.values().removeIf(it -> nowMs - it >= LIFETIME_MS);
        newestFirst().stream().skip(MAX_SECRETS).forEach(createdMs::remove);
    }

    List<ByteBuffer> newestFirst() {
        return createdMs.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .map(Map.Entry::getKey)
                .toList();
    }

    Snapshot snapshot(long nowMs) {
        return new Snapshot(createdMs.entrySet().stream()
                .map(it -> new Secret(it.getKey(), nowMs - it.getValue()))
                .toList());
    }
}
