// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

/**
 * Remembers in a fixed amount of memory when the streams that have left the cache were last used, because reads leave no
 * trace in the log. Names share slots, so a result can be too late, but never too early. Each name has two slots, of
 * which the older counts.
 */
final class ForgottenUses {

    private static final int MIN_SLOTS = 1 << 10;
    private static final int MAX_SLOTS = 1 << 19;

    /** Any stream may have been used until this time. */
    private final long startMs;

    private long[] slots = {};

    ForgottenUses(long startMs) {
        this.startMs = startMs;
    }

    /** @param maxBytes sizes the table at the first call */
    void add(String name, long usedMs, long maxBytes) {
        if (slots.length == 0) {
            slots = new long[Math.clamp(maxBytes / Long.BYTES, MIN_SLOTS, MAX_SLOTS)];
        }
        for (int i = 0; i < 2; i++) {
            slots[slot(name, i)] = Math.max(slots[slot(name, i)], usedMs - startMs);
        }
    }

    long lastUseMs(String name) {
        return slots.length == 0 ? startMs : startMs + Math.min(slots[slot(name, 0)], slots[slot(name, 1)]);
    }

    private int slot(String name, int index) {
        long mixed = name.hashCode() * (index == 0 ? 0x9E3779B97F4A7C15L : 0xC2B2AE3D27D4EB4FL);
        return (int) ((mixed >>> Integer.SIZE) % slots.length);
    }
}
