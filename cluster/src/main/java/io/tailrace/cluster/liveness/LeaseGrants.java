// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import io.tailrace.cluster.machine.RunningClock;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.IntToLongFunction;

/**
 * The leases that one voter has granted. It reports a node as missing only after that node's lease has expired.
 *
 * <p>The timeout adapts to each node. Pings that come late lengthen it, and it shrinks again while they are punctual. So
 * a quiet cluster fails over quickly, and a busy one does not mistake its own pauses for failures.
 *
 * <p>All times come from a {@link RunningClock}.
 */
public final class LeaseGrants {

    /**
     * The longest lease. A new controller fences a suspected node that it has never heard after this time, so the leases
     * from before its election must have ended by then.
     */
    public static final long MAX_LEASE_MS = 2_000;

    /** A ping may be this late without lengthening the timeout. */
    private static final long TOLERATED_DELAY_MS = 50;

    /** The timeout grows by this multiple of the longest recent delay. */
    private static final int DELAY_FACTOR = 4;

    /** Each round shrinks the remembered delay by this factor, which halves it in 17 s. */
    private static final double DECAY = 0.99;

    /** A process that has just started pauses while it loads and compiles its code. */
    private static final long INITIAL_DELAY_MS = 500;

    private static final class Grant {
        long brokerEpoch;
        long heardMs;
        long expiresMs;
        double delayMs = INITIAL_DELAY_MS;
        boolean isWithdrawn;

        Grant(long nowMs) {
            heardMs = nowMs;
            expiresMs = nowMs;
        }
    }

    private final long minTimeoutMs;
    private final long maxTimeoutMs;
    private final Map<Integer, Grant> grants = new HashMap<>();

    public LeaseGrants(long minTimeoutMs, long maxTimeoutMs) {
        this.minTimeoutMs = minTimeoutMs;
        this.maxTimeoutMs = Math.max(minTimeoutMs, maxTimeoutMs);
    }

    /** Records a ping, and returns the duration of the lease that its sender gets. */
    public long grant(Ping ping, long nowMs) {
        Grant grant = grants.computeIfAbsent(ping.nodeId(), first -> new Grant(nowMs));
        long gapMs = nowMs - grant.heardMs;
        int rounds = ping.followsSkip() ? 2 : 1;
        grant.delayMs *= Math.pow(DECAY, rounds);
        if (ping.brokerEpoch() != grant.brokerEpoch) {
            grant.delayMs = INITIAL_DELAY_MS;
        } else if (gapMs < maxTimeoutMs) { // a longer gap was an outage, and says nothing about usual delays
            grant.delayMs = Math.max(grant.delayMs, (double) (gapMs - rounds * Ping.INTERVAL_MS - TOLERATED_DELAY_MS));
        }
        long timeoutMs = Math.min(maxTimeoutMs, minTimeoutMs + (long) (DELAY_FACTOR * grant.delayMs));
        grant.brokerEpoch = ping.brokerEpoch();
        grant.heardMs = nowMs;
        grant.isWithdrawn = ping.withdraws();
        // The grant ends just before the ping that is due at the timeout. The lease ends earlier still, because the
        // clocks of two machines run at slightly different rates.
        grant.expiresMs = Math.max(grant.expiresMs, nowMs + timeoutMs * 95 / 100);
        return ping.withdraws() ? 0 : Math.min(MAX_LEASE_MS, timeoutMs * 90 / 100);
    }

    /**
     * Returns the broker epoch of each node whose lease has ended, by node id.
     *
     * @param membershipSilenceMs returns the age of a node's last heartbeat in the membership service. That service has
     *     its own threads and connections, so a node that it still hears is only busy, and gets the longest timeout
     */
    public Map<Integer, Long> missing(long nowMs, IntToLongFunction membershipSilenceMs) {
        Map<Integer, Long> missing = new HashMap<>(0);
        grants.forEach((node, grant) -> {
            boolean isSilent = nowMs > grant.expiresMs
                    && (nowMs - grant.heardMs >= maxTimeoutMs || membershipSilenceMs.applyAsLong(node) > minTimeoutMs);
            if (isSilent || grant.isWithdrawn) {
                missing.put(node, grant.brokerEpoch);
            }
        });
        return missing;
    }

    /** Returns true if the node has sent a ping within the longest timeout. */
    public boolean hears(int node, long nowMs) {
        Grant grant = grants.get(node);
        return grant != null && nowMs - grant.heardMs < maxTimeoutMs;
    }

    /** Forgets the silent nodes that are no longer registered. */
    public void retain(Set<Integer> registered, long nowMs) {
        grants.keySet().removeIf(node -> !registered.contains(node) && !hears(node, nowMs));
    }
}
