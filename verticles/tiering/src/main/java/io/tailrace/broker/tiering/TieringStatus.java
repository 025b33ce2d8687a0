// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.broker.store.StoppedException;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.TieringReport.Totals;
import io.tailrace.protocol.time.SteadyClock;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The counters and problems of tiered storage on one node. Thread-safe. */
public final class TieringStatus {
    private static final Logger LOG = LoggerFactory.getLogger(TieringStatus.class);
    private static final long WARNING_INTERVAL_MS = 60_000;

    /**
     * How long a failure is reported as a problem. It exceeds the time between two attempts on a hanging store, so the
     * report does not flap.
     */
    private static final long PROBLEM_EXPIRY_MS = 120_000;

    private static final String AHEAD =
            "the remote store is ahead of the cluster's metadata, as after a return to older"
                    + " disks, or the start of a copy of them. Nothing is deleted there until you remove the object \""
                    + StoreAhead.MARK + "\"";

    private static final int MAX_FAILURES = 1_000;

    /** The maximum number of offset ranges of each kind that the status lists. */
    static final int MAX_LISTED = 100;

    /** The kinds of access to the remote store. Failures are counted and reported separately for each. */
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
     * Records of a partition that its leader has found nowhere.
     *
     * @param endOffset exclusive
     */
    public record Loss(PartitionKey partition, long startOffset, long endOffset, String cause) {
        private String describeGap() {
            return partition.topicPartition() + ": offsets " + startOffset + " to " + (endOffset - 1)
                    + " are neither in the remote store nor in the leader's log";
        }
    }

    private record Failure(long atMs, String cause) {}

    private final AtomicLong uploadedBytes = new AtomicLong();
    private final AtomicLong downloadedBytes = new AtomicLong();
    private final Map<Operation, Long> errors = new EnumMap<>(Operation.class);
    private final Map<Operation, Long> warnedMs = new EnumMap<>(Operation.class);

    /**
     * For each operation, the latest failure of each partition (or of the store as a whole), oldest first. A success
     * removes the entry.
     */
    private final Map<Operation, SequencedMap<Object, Failure>> failures = new EnumMap<>(Operation.class);

    private volatile Map<String, Totals> topics = Map.of();
    private volatile List<Loss> gaps = List.of();
    private boolean isAhead;
    private final ObjectHealth health = new ObjectHealth();

    ObjectHealth health() {
        return health;
    }

    /** Returns the remote bytes, upload lag and missing objects of all partitions that this node leads. */
    public Totals totals() {
        return topics.values().stream().reduce(Totals.NONE, Totals::plus);
    }

    /** Returns the lost records that include an offset, of a partition that this node leads. */
    public Optional<Loss> loss(PartitionKey partition, long offset, RemoteImage image) {
        RemoteLog log = image.log(partition.topicId(), partition.partition());
        return Optional.ofNullable(log)
                .flatMap(it -> health.find(partition, it.generation(), offset, offset + 1))
                .filter(ObjectHealth.Damage::isLost)
                .map(it -> new Loss(partition, it.startOffset(), it.endOffset(), it.cause()))
                .or(() -> gaps.stream()
                        .filter(it ->
                                it.partition.equals(partition) && it.startOffset <= offset && offset < it.endOffset)
                        .findFirst());
    }

    public Map<String, Totals> topics() {
        return topics;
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

    /**
     * Returns a message for each current problem.
     *
     * @param withCauses whether to include the causes. Pass false for unauthenticated callers, because a cause reveals
     *     the names of the store and its objects
     */
    public synchronized List<String> problems(boolean withCauses) {
        List<String> problems = new ArrayList<>();
        long nowMs = SteadyClock.nowMs();
        failures.forEach((operation, bySubject) -> {
            Map.Entry<Object, Failure> last = bySubject.lastEntry();
            if (last != null && nowMs - last.getValue().atMs < PROBLEM_EXPIRY_MS) {
                problems.add(operation.problem + " (last failure " + (nowMs - last.getValue().atMs) / 1_000 + " s ago)"
                        + (withCauses ? ": " + last.getKey() + ": " + last.getValue().cause : ""));
            }
        });
        if (isAhead) {
            problems.add(AHEAD);
        }
        List<ObjectHealth.Damage> damages = health.damages();
        if (!damages.isEmpty()) {
            problems.add("objects are missing from the remote store, or damaged: "
                    + damages.stream().mapToLong(ObjectHealth.Damage::objects).sum());
        }
        if (withCauses) {
            damages.stream()
                    .limit(MAX_LISTED)
                    .map(ObjectHealth.Damage::describe)
                    .forEach(problems::add);
            gaps.forEach(gap -> problems.add(gap.describeGap()));
        } else if (!gaps.isEmpty()) {
            problems.add("records were lost before their upload to the remote store");
        }
        return problems;
    }

    void update(Map<String, Totals> byTopic, List<Loss> currentGaps) {
        topics = byTopic;
        currentGaps.stream()
                .filter(gap -> !gaps.contains(gap))
                .map(Loss::describeGap)
                .forEach(LOG::error);
        gaps = currentGaps;
    }

    synchronized void setAhead(boolean isMarked) {
        if (isMarked && !isAhead) {
            LOG.error(AHEAD);
        }
        isAhead = isMarked;
    }

    synchronized void succeeded(Operation operation, Object subject) {
        SequencedMap<Object, Failure> bySubject = failures.get(operation);
        if (bySubject != null) {
            bySubject.remove(subject);
        }
    }

    void uploaded(long bytes) {
        uploadedBytes.addAndGet(bytes);
    }

    void downloaded(long bytes) {
        downloadedBytes.addAndGet(bytes);
    }

    /**
     * Records a failure. Logs at most one warning per minute for each operation, but every unexpected runtime
     * exception.
     */
    synchronized void failed(Operation operation, Object subject, Throwable cause) {
        // The store is not at fault if a shard or the node stops, or the key changes.
        if (cause instanceof BusException
                || cause instanceof StoppedException
                || io.tailrace.cluster.bus.StoppedException.explains(cause)
                || cause instanceof FolderKeys.KeyChangedException) {
            LOG.debug("{}: {}", subject, cause.getMessage());
            return;
        }
        errors.merge(operation, 1L, Long::sum);
        long nowMs = SteadyClock.nowMs();
        SequencedMap<Object, Failure> bySubject = failures.computeIfAbsent(operation, first -> new LinkedHashMap<>());
        bySubject.putLast(subject, new Failure(nowMs, Deadlines.reason(cause)));
        if (bySubject.size() > MAX_FAILURES) {
            bySubject.pollFirstEntry();
        }
        Long lastMs = warnedMs.get(operation);
        if (cause instanceof RuntimeException && !(cause instanceof StorageException)) {
            LOG.error("{}: {}", subject, operation.problem, cause);
        } else if (lastMs == null || nowMs - lastMs >= WARNING_INTERVAL_MS) {
            warnedMs.put(operation, nowMs);
            LOG.warn("{}: {}: {}", subject, operation.problem, Deadlines.reason(cause));
        }
    }
}
