// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.audit;

import java.util.LinkedHashMap;
import java.util.Map;

/** Filters out repeated events: clients retry denied requests, some of them many times a second. Pure; one thread at a time. */
final class Repeats {

    private static final int REMEMBERED_MAX = 1_000;

    /** What is the same from one time to the next. */
    record Deed(String principal, String host, String operation, String resourceType, String resource) {}

    private final long windowMs;

    /** When each was last logged, the oldest first. */
    private final Map<Deed, Long> reportedAtMs = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Deed, Long> eldest) {
            return size() > REMEMBERED_MAX;
        }
    };

    /** @param windowMs how long a repetition is not logged */
    Repeats(long windowMs) {
        this.windowMs = windowMs;
    }

    /** Whether to log it, because the last time was long enough ago. */
    boolean isNew(Deed deed, long nowMs) {
        Long last = reportedAtMs.get(deed);
        if (last != null && nowMs - last < windowMs) {
            return false;
        }
        reportedAtMs.remove(deed);
        reportedAtMs.put(deed, nowMs);
        return true;
    }
}
