// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a node is at its limit, and names the likely cause. A node is at its limit if producers waited for
 * back-pressure during half of the last interval. Thread-safe.
 */
public final class OverloadMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(OverloadMonitor.class);

    static final long INTERVAL_MS = 10_000;

    /** The minimum time between two overload warnings in the log, even if the cause changes. */
    private static final long WARNING_INTERVAL_MS = 60_000;

    private static final double BUSY_CPU = 0.9;

    /** A replica can be named as the cause only if it accounts for at least this share of the producers' waiting time. */
    private static final double DOMINANT = 0.85;

    public enum Cause {
        CPU,
        DISK,
        NETWORK,
        FOLLOWER;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The diagnosis of an overloaded node.
     *
     * @param reason the cause as a phrase, for log messages and the console
     */
    public record Overload(Cause cause, String reason) {}

    private final DoubleSupplier cpuLoad;
    private final Map<Integer, Long> delayMsByReplica = new HashMap<>();
    private long syncNanos;
    private long cancelledAppends;
    private long intervalStartMs;
    private long nextWarningMs = Long.MIN_VALUE;
    private boolean warned;
    private boolean isSamplingCpu;
    private volatile @Nullable Overload overload;

    /** @param cpuLoad returns the load of the node's cores since its last call, from 0 to 1 */
    public OverloadMonitor(DoubleSupplier cpuLoad, long nowMs) {
        this.cpuLoad = cpuLoad;
        this.intervalStartMs = nowMs;
    }

    public Optional<Overload> overload() {
        return Optional.ofNullable(overload);
    }

    /** See {@link LogMetrics#delayed}. */
    public synchronized void delayed(int replicaId, long millis) {
        delayMsByReplica.merge(replicaId, millis, Long::sum);
    }

    /** Counts produce requests that were dropped while they waited, because their producers had disconnected. */
    public synchronized void cancelled(int requests) {
        cancelledAppends += requests;
    }

    public synchronized void synced(long nanos) {
        syncNanos += nanos;
    }

    public synchronized void tick(long nowMs) {
        long elapsedMs = nowMs - intervalStartMs;
        if (!isSamplingCpu && !delayMsByReplica.isEmpty()) {
            isSamplingCpu = true;
            // The first reading only starts the CPU measurement. It is taken once producers have to wait, so that an
            // idle node does not measure.
            double unused = cpuLoad.getAsDouble();
            return;
        }
        if (elapsedMs < INTERVAL_MS) {
            return;
        }
        long delayMs =
                delayMsByReplica.values().stream().mapToLong(Long::longValue).sum();
        Overload found = 2 * delayMs < elapsedMs ? null : diagnose(delayMs, elapsedMs);
        if (found != null && nowMs >= nextWarningMs) {
            LOG.warn("the node is at its limit and slows producers down: {}", found.reason());
            if (cancelledAppends > 0) {
                LOG.warn(
                        "producers disconnected while {} of their requests waited; if they time out, raise their request.timeout.ms or send less",
                        cancelledAppends);
            }
            cancelledAppends = 0;
            nextWarningMs = nowMs + WARNING_INTERVAL_MS;
            warned = true;
        } else if (found == null && warned) {
            LOG.info("the node no longer slows producers down");
            warned = false;
        }
        overload = found;
        delayMsByReplica.clear();
        syncNanos = 0;
        isSamplingCpu = found != null;
        intervalStartMs = nowMs;
    }

    private Overload diagnose(long delayMs, long elapsedMs) {
        if (cpuLoad.getAsDouble() >= BUSY_CPU) {
            return new Overload(Cause.CPU, "the CPU of its machine or container is fully used");
        }
        Optional<Integer> slowest = delayMsByReplica.entrySet().stream()
                .filter(entry -> entry.getValue() >= DOMINANT * delayMs)
                .map(Map.Entry::getKey)
                .findAny();
        // If the local disk is busy, blame the disks even if one follower causes most of the waiting. All replicas
        // write the same records, so their disks are probably as busy, and whichever is marginally slowest causes
        // nearly all the waiting.
        if (2 * syncNanos / 1_000_000 >= elapsedMs || slowest.equals(Optional.of(LogMetrics.LOCAL_DISK))) {
            return new Overload(Cause.DISK, "the disks write no faster");
        }
        return slowest.map(node -> new Overload(Cause.FOLLOWER, "node " + node + " copies records too slowly"))
                .orElse(new Overload(Cause.NETWORK, "the network to its followers is no faster"));
    }
}
