// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import org.jspecify.annotations.Nullable;

/**
 * Remembers the version of the cluster's topics against which a group has last checked its subscriptions, so that most
 * heartbeats can skip that check. Versions are compared by identity. This state is not replicated: after a change of
 * coordinator or a rejected write, the next heartbeat checks again.
 */
final class CheckedTopics {

    /**
     * When topics are created or deleted, regex subscriptions are resolved again, but at most once in this interval.
     * Kafka uses the same value.
     */
    private static final long MIN_REGEX_INTERVAL_MS = 10_000;

    private @Nullable Object topics;
    private @Nullable Object regexTopics;
    private long regexMs;

    boolean has(Object now) {
        return topics == now;
    }

    void note(Object now) {
        topics = now;
    }

    void noteRegexes(Object now, long nowMs) {
        regexTopics = now;
        regexMs = nowMs;
    }

    boolean regexesDue(Object now, long nowMs, long refreshMs) {
        long ageMs = nowMs - regexMs;
        return regexTopics == null || ageMs > refreshMs || (regexTopics != now && ageMs > MIN_REGEX_INTERVAL_MS);
    }

    void forget() {
        topics = null;
        regexTopics = null;
    }
}
