// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Limits how fast each end user sends to this node, over all connections (a generic cell rate algorithm). Thread-safe. */
public final class UserRates {

    /** The burst allowance: a user who has been idle may send as much at once as the rate permits in this time. */
    private static final long BURST_NS = TimeUnit.SECONDS.toNanos(5);

    private static final int MIN_PURGE_SIZE = 1024;

    /** For each user who has sent recently, the time at which the user's burst allowance will be fully restored. */
    private final Map<String, Long> fullAtNs = new HashMap<>();

    private int purgeSize = MIN_PURGE_SIZE;

    /**
     * Charges records to the client's rate limit. Returns how many milliseconds the client must wait before
     * it sends more.
     */
    public long charge(Visitor visitor, int count, long nowNs) {
        int rate = visitor.token().map(Token::rate).orElse(0);
        return rate == 0 ? 0 : charge(visitor.identity(), TimeUnit.SECONDS.toNanos(count) / rate, nowNs);
    }

    /** The messages that are not stored. Each kind has an allowance of its own, so that it never delays records. */
    public enum Transient {
        SIGNAL,
        PRESENCE_UPDATE
    }

    /** Charges one message and returns true, unless it would exceed the client's rate. */
    public boolean tryCharge(Visitor visitor, Transient kind, long nowNs) {
        int rate = visitor.token().map(Token::rate).orElse(0);
        return rate == 0 || tryCharge(kind + " " + visitor.identity(), TimeUnit.SECONDS.toNanos(1) / rate, nowNs);
    }

    private synchronized boolean tryCharge(String account, long costNs, long nowNs) {
        return fullAtNs.getOrDefault(account, nowNs) - nowNs + costNs <= BURST_NS
                && charge(account, costNs, nowNs) == 0;
    }

    private synchronized long charge(String user, long costNs, long nowNs) {
        if (fullAtNs.size() >= purgeSize) {
            fullAtNs.values().removeIf(at -> at - nowNs <= 0);
            purgeSize = Math.max(MIN_PURGE_SIZE, 2 * fullAtNs.size());
        }
        long debtNs = Math.max(0, fullAtNs.getOrDefault(user, nowNs) - nowNs) + costNs;
        fullAtNs.put(user, nowNs + debtNs);
        return Math.max(0, Math.ceilDiv(debtNs - BURST_NS, 1_000_000));
    }
}
