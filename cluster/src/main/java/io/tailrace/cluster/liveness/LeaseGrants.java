// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import io.tailrace.cluster.machine.RunningClock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The leases that one voter has granted. It reports a node as missing only after that node's lease has expired.
 *
 * <p>The timeout learns from each process: it is at least twice the longest recent silence that the process has survived.
 * A silence is remembered for a minute. If it has caused a false alarm, it is remembered until none has recurred for an
 * hour. A start counts as a silence, because a new process pauses while it loads and compiles its code.
 *
 * <p>All times come from a {@link RunningClock}.
 */
public final class LeaseGrants {

    private static final long DELAY_MEMORY_MS = 60_000;
    private static final long ALARM_MEMORY_MS = 3_600_000;

    /** The longest of a series of silences. */
    private static final class Silence {
        private long longestMs;
        private long forgottenMs = Long.MIN_VALUE;

        void add(long durationMs, long memoryMs, long nowMs) {
            longestMs = Math.max(durationMs, longestMs(nowMs));
            forgottenMs = nowMs + memoryMs;
        }

        long longestMs(long nowMs) {
            return nowMs < forgottenMs ? longestMs : 0;
        }
    }

    private static final class Grant {
        final Silence delay = new Silence();
        final Silence alarm = new Silence();
        Ping ping;
        long heardMs;
        long expiresMs;

        Grant(Ping ping, long nowMs) {
            this.ping = ping;
            heardMs = nowMs;
            expiresMs = nowMs;
        }
    }

    private final Timeouts timeouts;
    private final Map<Integer, Grant> grants = new HashMap<>();

    public LeaseGrants(Timeouts timeouts) {
        this.timeouts = timeouts;
    }

    /** Records a ping, and returns the duration of the lease that its sender gets. */
    public long grant(Ping ping, long nowMs) {
        Grant grant = grants.get(ping.nodeId());
        if (grant == null || grant.ping.brokerEpoch() != ping.brokerEpoch()) {
            grant = new Grant(ping, nowMs);
            grant.delay.add(timeouts.nodeMs(), DELAY_MEMORY_MS, nowMs);
            grants.put(ping.nodeId(), grant);
        }
        learn(grant, nowMs);
        long timeoutMs = timeoutMs(grant, nowMs);
        grant.ping = ping;
        grant.heardMs = nowMs;
        // The lease ends before the grant, because the clocks of two machines run at slightly different rates.
        grant.expiresMs = Math.max(grant.expiresMs, nowMs + Math.max(grantMs(timeoutMs), ping.heldMs() * 95 / 90));
        return ping.withdraws() ? 0 : timeoutMs * 90 / 100;
    }

    /** A grant ends just before the round of pings that is due at the timeout. */
    private static long grantMs(long timeoutMs) {
        return timeoutMs * 95 / 100;
    }

    private void learn(Grant grant, long nowMs) {
        long silenceMs = nowMs - grant.heardMs;
        if (silenceMs > timeouts.maxNodeMs()) {
            return;
        }
        boolean recurs = grant.alarm.longestMs(nowMs) > 0 && silenceMs > grantMs(timeouts.nodeMs());
        if (nowMs > grant.expiresMs || recurs) {
            grant.alarm.add(silenceMs, ALARM_MEMORY_MS, nowMs);
        } else if (2 * silenceMs > timeouts.nodeMs()) {
            grant.delay.add(silenceMs, DELAY_MEMORY_MS, nowMs);
        }
    }

    private long timeoutMs(Grant grant, long nowMs) {
        long silenceMs = Math.max(grant.delay.longestMs(nowMs), grant.alarm.longestMs(nowMs));
        return Math.clamp(2 * silenceMs, timeouts.nodeMs(), timeouts.maxNodeMs());
    }

    /** Returns the longest remembered silence of each node that has caused a false alarm. */
    public Map<Integer, Long> pausesMs(long nowMs) {
        Map<Integer, Long> pauses = new HashMap<>(0);
        grants.forEach((node, grant) -> {
            if (grant.alarm.longestMs(nowMs) > 0) {
                pauses.put(node, grant.alarm.longestMs(nowMs));
            }
        });
        return pauses;
    }

    /** Returns the broker epoch of each node whose lease has ended, by node id. */
    public Map<Integer, Long> missing(long nowMs) {
        Map<Integer, Long> missing = new HashMap<>(0);
        grants.forEach((node, grant) -> {
            if (nowMs > grant.expiresMs || grant.ping.withdraws()) {
                missing.put(node, grant.ping.brokerEpoch());
            }
        });
        return missing;
    }

    /** Returns the nodes that are not silent, and whose last ping meets the condition. */
    public List<Integer> reporting(Predicate<Ping> condition, long nowMs) {
        List<Integer> nodes = new ArrayList<>(0);
        for (Grant grant : grants.values()) {
            if (nowMs <= grant.expiresMs && condition.test(grant.ping)) {
                nodes.add(grant.ping.nodeId());
            }
        }
        return nodes;
    }

    /** Forgets the expired grants of all other nodes than these. */
    public void retain(Set<Integer> nodes, long nowMs) {
        grants.values().removeIf(it -> nowMs > it.expiresMs && !nodes.contains(it.ping.nodeId()));
    }
}
