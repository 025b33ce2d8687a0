// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.tailrace.broker.backup.store.Deadlines;
import io.tailrace.broker.time.SteadyClock;
import io.tailrace.log.disk.StorageException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The counters and problems of tiered storage on one node. Thread-safe. */
public final class TieringStatus {
    private static final Logger LOG = LoggerFactory.getLogger(TieringStatus.class);
    private static final long WARNING_INTERVAL_MS = 60_000;

    /** Longer than the time between two attempts at a store that hangs. */
    private static final long PROBLEM_MS = 120_000;

    /** The work that can fail. */
    public enum Operation {
        CHECK("cannot use the remote store"),
        UPLOAD("cannot upload to the remote store"),
        DOWNLOAD("cannot read from the remote store"),
        DELETE("cannot delete from the remote store");

        private final String problem;

        Operation(String problem) {
            this.problem = problem;
        }
    }

    /**
     * The sums over the partitions that this node leads.
     *
     * @param lagBytes the size of the segments that are due for upload
     * @param lagMs the longest time for which a partition has had such segments, and has uploaded none
     * @param missingObjects listed objects that the last sweeps did not find
     */
    public record Totals(long remoteBytes, long lagBytes, long lagMs, long missingObjects) {
        static final Totals NONE = new Totals(0, 0, 0, 0);

        Totals plus(Totals other) {
            return new Totals(
                    remoteBytes + other.remoteBytes,
                    lagBytes + other.lagBytes,
                    Math.max(lagMs, other.lagMs),
                    missingObjects + other.missingObjects);
        }
    }

    private final AtomicLong uploadedBytes = new AtomicLong();
    private final AtomicLong downloadedBytes = new AtomicLong();
    private final Map<Operation, Long> errors = new EnumMap<>(Operation.class);
    private final Map<Operation, Long> warnedMs = new EnumMap<>(Operation.class);
    private final Map<Operation, Long> failedMs = new EnumMap<>(Operation.class);
    private volatile Totals totals = Totals.NONE;

    public Totals totals() {
        return totals;
    }

    public long uploadedBytes() {
        return uploadedBytes.get();
    }

    public long downloadedBytes() {
        return downloadedBytes.get();
    }

    public synchronized long errors(Operation operation) {
        return errors.getOrDefault(operation, 0L);
    }

    /** Returns the recent problems as sentences. They are public, so only the log has their causes. */
    public synchronized List<String> problems() {
        List<String> problems = new ArrayList<>();
        failedMs.forEach((operation, atMs) -> {
            long agoMs = SteadyClock.nowMs() - atMs;
            if (agoMs < PROBLEM_MS) {
                problems.add(operation.problem + " (last failure " + agoMs / 1_000 + " s ago)");
            }
        });
        if (totals.missingObjects() > 0) {
            problems.add("objects are missing from the remote store: " + totals.missingObjects());
        }
        return problems;
    }

    void update(Totals now) {
        totals = now;
    }

    void uploaded(long bytes) {
        uploadedBytes.addAndGet(bytes);
    }

    void downloaded(long bytes) {
        downloadedBytes.addAndGet(bytes);
    }

    /** Counts a failure, and logs one a minute for each operation. */
    synchronized void failed(Operation operation, Object subject, Throwable cause) {
        errors.merge(operation, 1L, Long::sum);
        long nowMs = SteadyClock.nowMs();
        failedMs.put(operation, nowMs);
        Long lastMs = warnedMs.get(operation);
        if (cause instanceof RuntimeException && !(cause instanceof StorageException)) {
            LOG.error("{}: {}", subject, operation.problem, cause);
        } else if (lastMs == null || nowMs - lastMs >= WARNING_INTERVAL_MS) {
            warnedMs.put(operation, nowMs);
            LOG.warn("{}: {}: {}", subject, operation.problem, Deadlines.reason(cause));
        }
    }
}
