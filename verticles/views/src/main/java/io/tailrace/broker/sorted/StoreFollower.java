// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.sorted;

import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.LogCursor;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.store.SortedStore;
import io.tailrace.cluster.store.SortedStoreException;
import io.tailrace.cluster.store.SortedStoreException.Kind;
import io.tailrace.cluster.store.StoreBatch;
import io.tailrace.cluster.store.StorePosition;
import io.tailrace.cluster.store.StoreSnapshot;
import io.tailrace.cluster.store.StoreUse;
import io.tailrace.gateway.batch.BatchScan;
import io.tailrace.gateway.log.LogReads;
import io.tailrace.gateway.position.Position;
import io.tailrace.protocol.Backoff;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the committed records of one replica to its store, on a worker context.
 *
 * <p><b>The store is a prefix of the log.</b> Each read names the epoch of the last applied batch, so the shard reports a
 * divergence. Readers get the store only after such a read has succeeded in the current leader epoch.
 *
 * <p><b>It misses no deletion.</b> A gap in the log may have held a tombstone for a stored key. So a gap empties the store,
 * unless the shard has vouched for each read since the store was empty. It is also safe if the store was empty less than
 * {@code delete.retention.ms} ago, and the replica has been in sync since.
 *
 * <p><b>It follows while its replica catches up</b>, but is neither read nor emptied then. If such a log does not continue the
 * store, it may yet do so when it is whole, so the store waits.
 *
 * <p><b>A trimmed log is not whole.</b> Compaction never moves a log's start, but 0.7.0 let DeleteRecords do so. Such a log is
 * a problem in the status, and a store that is built from it {@linkplain StorePosition#logStart says so}.
 */
final class StoreFollower {

    private static final Logger LOG = LoggerFactory.getLogger(StoreFollower.class);

    private static final int READ_BYTES = 256 << 10;
    private static final long TICK_MS = 1_000;
    private static final long IDLE_TICK_MS = 10_000;

    /** The heap of the records at which one step ends. */
    private static final int MAX_STEP_BYTES = 4 << 20;

    /** The heap that a record needs besides its bytes. Tiny records compress by the hundred thousand. */
    private static final int RECORD_OVERHEAD_BYTES = 500;

    /** Nobody reads a follower's store, so it collects small batches for this long. */
    private static final long FOLLOWER_PAUSE_MS = 100;

    private static final Backoff FAILURE_BACKOFF = new Backoff(100, 10_000);

    /** The lag that a ready store may have without losing its readiness, so that bursts of writes do not toggle it. */
    private static final long MAX_READY_LAG_OFFSETS = 10_000;

    private record Published(SortedStore store, int leaderEpoch, boolean isInSync, long offset) {}

    /** @param positions the position after each record */
    private record Scanned(List<Record> records, List<Position> positions, Position next, boolean hasGap) {

        Scanned(Position next, boolean hasGap) {
            this(List.of(), List.of(), next, hasGap);
        }
    }

    private final ContextInternal context;
    private final NodeStores.Dependencies deps;
    private final StoreUse use;
    private final PartitionKey partition;
    private final Runnable onDeleted;
    private final Runnable onReadinessChange;
    private final StorePurges purges;

    /** The position that the store has reached. */
    private final LogCursor cursor = new LogCursor(0, LogCursor.NO_EPOCH);

    /** The awaited offset of each future. Guarded by its own monitor. */
    private final Map<CompletableFuture<Boolean>, Long> waits = new LinkedHashMap<>();

    private volatile @Nullable Published published;
    private volatile String problem = "";
    private volatile long sizeBytes;
    private volatile boolean isReady;
    private volatile boolean hasCaughtUp;

    private @Nullable SortedStore store;
    private boolean isReading;
    private long consistentFrom;
    private long builtFrom;
    private boolean isEmpty;

    /** True if the log has had all deletions at each read since the store was empty. */
    private boolean isVouchedFor;

    private boolean mustRebuild;
    private boolean isStopped;
    private long emptyAtMs = Long.MIN_VALUE;
    private long maintenanceDueMs = Long.MIN_VALUE;
    private long timer = -1;
    private int failures;

    StoreFollower(
            ContextInternal context,
            Lanes purgeLanes,
            NodeStores.Dependencies deps,
            StoreUse use,
            PartitionKey partition,
            Runnable onDeleted,
            Runnable onReadinessChange) {
        this.context = context;
        this.deps = deps;
        this.use = use;
        this.partition = partition;
        this.onDeleted = onDeleted;
        this.onReadinessChange = onReadinessChange;
        this.purges = new StorePurges(purgeLanes, deps.configs());
    }

    static String name(StoreUse use, PartitionKey partition) {
        return use.name() + "." + partition.topicId() + "." + partition.partition();
    }

    private @Nullable Published readable() {
        Published last = published;
        return last != null
                        && last.isInSync
                        && new LeaderClaim(partition, last.leaderEpoch)
                                        .check(deps.metadata().image())
                                == Errors.NONE
                ? last
                : null;
    }

    StoreSnapshot snapshot() {
        Published last = readable();
        if (last == null) {
            throw new SortedStoreException(
                    Kind.UNAVAILABLE, "the store of " + partition.topicPartition() + " is not ready", null);
        }
        return last.store.snapshot();
    }

    /** The caller must {@link #forget} a future that was not complete at once. */
    CompletableFuture<Boolean> whenApplied(long offset) {
        CompletableFuture<Boolean> applied = new CompletableFuture<>();
        synchronized (waits) {
            Published last = readable();
            if (last != null && last.offset >= offset) {
                applied.complete(true);
            } else {
                waits.put(applied, offset);
            }
        }
        return applied;
    }

    void forget(CompletableFuture<Boolean> applied) {
        synchronized (waits) {
            waits.remove(applied);
        }
    }

    String problem() {
        String failure = problem;
        String overdue = failure.isEmpty() ? purges.problem() : failure;
        Published last = published;
        String own = last == null ? "" : last.store.problem();
        return !overdue.isEmpty() || own.isEmpty() ? overdue : "the store of " + partition.topicPartition() + " " + own;
    }

    boolean isReady() {
        return isReady;
    }

    /** Returns true until the store has first come close to the end of its log. A failing one may never, so it does not count. */
    boolean isStarting() {
        return !hasCaughtUp && problem.isEmpty();
    }

    private void setReady(boolean now) {
        if (isReady != now) {
            isReady = now;
            onReadinessChange.run();
        }
    }

    long sizeBytes() {
        return sizeBytes;
    }

    /** Makes the follower act on new metadata. Any thread may call it. */
    void wake() {
        context.runOnContext(woken -> {
            cursor.resetBackoff();
            maintenanceDueMs = Math.min(maintenanceDueMs, SteadyClock.nowMs() + TICK_MS);
            releaseRead();
            step();
        });
    }

    Future<Void> stop(Promise<Void> stopped) {
        context.runOnContext(now -> {
            isStopped = true;
            context.owner().cancelTimer(timer);
            releaseRead();
            close();
            stopped.complete();
        });
        return stopped.future();
    }

    private void releaseRead() {
        if (isReading) {
            deps.logs()
                    .askOwn(partition, cursor.release())
                    .onFailure(stopped -> LOG.debug("could not release a read; a stopped shard has ended it", stopped));
        }
    }

    private void stepAfter(long delayMs) {
        timer = context.setTimer(delayMs, due -> step());
    }

    private void step() {
        context.owner().cancelTimer(timer);
        if (isStopped || isReading) {
            return;
        }
        TopicImage topic = deps.metadata()
                .image()
                .topic(partition.topicId())
                .filter(use::covers)
                .orElse(null);
        try {
            if (topic == null || !replicas(topic).replicas().contains(deps.nodeId())) {
                close();
                deps.engine().delete(name(use, partition));
                isStopped = true;
                onDeleted.run();
                return;
            }
            if (!isInSync(topic)) {
                // The log may be emptied and copied again before the replica returns.
                emptyAtMs = Long.MIN_VALUE;
                setReady(false);
            }
            Published last = published;
            if (last != null
                    && (last.isInSync != isInSync(topic)
                            || last.leaderEpoch != replicas(topic).leaderEpoch())) {
                published = null;
            }
            read(topic, store == null ? open() : store);
        } catch (RuntimeException e) {
            onFailure(e);
        }
    }

    private PartitionImage replicas(TopicImage topic) {
        return topic.partitions().get(partition.partition());
    }

    private boolean isInSync(TopicImage topic) {
        return replicas(topic).isr().contains(deps.nodeId());
    }

    /** Reads again later. New metadata ends the wait, also if it has arrived during the read. */
    private void awaitReplica() {
        published = null;
        boolean hasJoined = deps.metadata()
                .image()
                .topic(partition.topicId())
                .filter(this::isInSync)
                .isPresent();
        stepAfter(hasJoined ? 1 : TICK_MS);
    }

    private SortedStore open() {
        if (mustRebuild) {
            deps.engine().delete(name(use, partition));
            mustRebuild = false;
        }
        SortedStore opened = deps.engine().open(name(use, partition));
        store = opened;
        StorePosition position;
        try (StoreSnapshot snapshot = opened.snapshot()) {
            position = StorePosition.in(snapshot);
            consistentFrom = StorePosition.consistentFrom(snapshot);
            builtFrom = StorePosition.logStart(snapshot);
        }
        cursor.moveTo(position.offset(), position.leaderEpoch());
        isEmpty = position.offset() == 0;
        isVouchedFor = false;
        if (!position.equals(StorePosition.EMPTY) && position.format() != use.format()) {
            throw outdated("another release has written it");
        }
        return opened;
    }

    private void close() {
        published = null;
        setReady(false);
        if (store != null) {
            store.close();
            store = null;
        }
    }

    private void read(TopicImage topic, SortedStore target) {
        if (isEmpty && isInSync(topic)) {
            emptyAtMs = SteadyClock.nowMs();
        }
        long deadlineMs = published == null ? 0 : Math.max(0, maintenanceDueMs);
        Read read = cursor.readInEpoch(partition, replicas(topic).leaderEpoch(), deadlineMs, READ_BYTES);
        isReading = true;
        deps.logs()
                .askOwn(partition, read.anyReplica().checked())
                .map(this::onReply)
                .otherwise(unreachable -> cursor.onFailure())
                .onSuccess(step -> {
                    isReading = false;
                    try {
                        if (isStopped) {
                            LogCursor.discard(step);
                        } else {
                            onStep(topic, target, step);
                        }
                    } catch (RuntimeException e) {
                        onFailure(e);
                    }
                });
    }

    private LogCursor.Step onReply(Read.Reply reply) {
        LogCursor.Step step = cursor.onReply(reply);
        if (!(step instanceof LogCursor.RetryAfter)) {
            isVouchedFor =
                    (isVouchedFor || isEmpty) && reply.results().getFirst().hasAllDeletions();
        }
        return step;
    }

    private void onStep(TopicImage topic, SortedStore target, LogCursor.Step step) {
        switch (step) {
            case LogCursor.Records it -> onRead(topic, target, it.log(), scan(it));
            case LogCursor.AtEnd it -> onRead(topic, target, it.log(), new Scanned(Position.of(cursor), false));
            case LogCursor.Gap it -> onRead(topic, target, it.log(), new Scanned(Position.at(it.nextOffset()), true));
            case LogCursor.Trimmed it -> beginAt(topic, it.logStart(), target);
            case LogCursor.Diverged it -> beginAt(topic, Math.max(0, it.logStart()), target);
            case LogCursor.RetryAfter it -> stepAfter(it.delayMs());
        }
    }

    /** Handles a log that does not lead to the store's position. Only an empty store can continue elsewhere. */
    private void beginAt(TopicImage topic, long logStart, SortedStore target) {
        if (!isInSync(topic)) {
            awaitReplica();
            return;
        }
        if (!isEmpty) {
            throw outdated("the log does not continue at offset " + cursor.offset());
        }
        write(target, batch -> {
            StorePosition.putConsistentFrom(Long.MAX_VALUE, batch);
            StorePosition.putLogStart(logStart, batch);
            return Position.at(logStart);
        });
        builtFrom = logStart;
        consistentFrom = Long.MAX_VALUE;
        stepAfter(FOLLOWER_PAUSE_MS);
    }

    private void onRead(TopicImage topic, SortedStore target, LogCursor.Bounds log, Scanned read) {
        if (!isInSync(topic) && !isVouchedFor && (isEmpty || read.hasGap)) {
            awaitReplica();
            return;
        }
        if (log.start() >= 0 && log.start() < builtFrom) {
            throw outdated("the log has its first records again");
        }
        boolean hasAdvanced = read.next.offset() > cursor.offset();
        try {
            apply(topic, target, log, read);
        } catch (SortedStoreException failure) {
            if (failure.kind() == Kind.FULL) {
                publish(topic, target); // The read has shown that the store is still a prefix of the log.
            }
            throw failure;
        }
        publish(topic, target);
        if (hasAdvanced) {
            maintenanceDueMs = Math.min(maintenanceDueMs, SteadyClock.nowMs() + TICK_MS);
        }
        boolean isBusy = SteadyClock.nowMs() >= maintenanceDueMs && maintain(topic, target);
        boolean isAtEnd = cursor.offset() >= log.stableEnd();
        if (isAtEnd) {
            failures = 0;
            problem = log.start() <= 0 || !isInSync(topic) ? "" : trimmed(log.start());
        }
        boolean isLeader = replicas(topic).leader() == deps.nodeId();
        // A burst of writes must not make the controller give up a leader's store for one that is far from built.
        boolean isCaughtUp = log.stableEnd() - cursor.offset() <= MAX_READY_LAG_OFFSETS || (isReady && isLeader);
        hasCaughtUp = hasCaughtUp || isCaughtUp;
        // A planned change of leader begins as soon as the store is ready. So a follower's store first becomes ready
        // only when it is warm and at the end of the log. Neither condition makes a ready store unready again.
        boolean isFast = isReady || isLeader || (isAtEnd && target.isWarm());
        setReady(isCaughtUp && isFast && isInSync(topic) && builtFrom == 0);
        if (isAtEnd && !isBusy && hasAdvanced && !isLeader) {
            stepAfter(FOLLOWER_PAUSE_MS);
        } else {
            // A context keeps its thread while it has tasks, so a timer lets the other stores have their turn.
            stepAfter(1);
        }
    }

    private String trimmed(long logStart) {
        return "the log of " + partition.topicPartition() + " was trimmed to offset " + logStart + ", so its store "
                + (builtFrom > 0 ? "lacks" : "cannot be built again with")
                + " the records before that. Delete the topic, and create it again";
    }

    /** A store must not omit a record, so one that cannot be decoded fails the step. */
    private Scanned scan(LogCursor.Records read) {
        BatchScan scan = new BatchScan(Position.of(cursor));
        List<Record> records = new ArrayList<>();
        List<Position> positions = new ArrayList<>();
        scan.run(read.aborted(), LogReads.copyAndRelease(read.stored()), new BatchScan.Visitor() {
            private long heapBytes;

            @Override
            public boolean visit(Record record) {
                if (heapBytes > MAX_STEP_BYTES && !use.belongTogether(records.getLast(), record)) {
                    return false;
                }
                heapBytes += record.sizeInBytes() + RECORD_OVERHEAD_BYTES;
                positions.add(scan.positionAfter(record));
                return records.add(record);
            }

            @Override
            public boolean visitTooLarge(Record standIn) {
                throw new InvalidRecordException(
                        "the record at offset " + standIn.offset() + " is too large for this heap (TAILRACE_HEAP)");
            }

            @Override
            public void visitMalformed(long fromOffset, Position next, InvalidRecordException cause) {
                throw cause;
            }
        });
        return new Scanned(records, positions, scan.position(), scan.hasGap());
    }

    private void apply(TopicImage topic, SortedStore target, LogCursor.Bounds log, Scanned read) {
        if (read.hasGap
                && !isEmpty
                && !isVouchedFor
                && emptyAtMs
                        <= SteadyClock.nowMs()
                                - deps.configs().apply(topic).compaction().deleteRetentionMs()) {
            // After a restart the store does not know how long it was behind, so a longer retention would not help.
            throw outdated("it may have missed an expired tombstone"
                    + (emptyAtMs == Long.MIN_VALUE
                            ? ", because compaction has passed its position"
                            : ". If this repeats, raise the topic's delete.retention.ms"));
        }
        // The record that replaced a missing one lies before the committed end, which only the leader knows for
        // certain.
        boolean knowsEnd = replicas(topic).leader() == deps.nodeId() && !log.isEndUnknown();
        long from =
                Math.min(read.hasGap ? Long.MAX_VALUE : consistentFrom, knowsEnd ? log.stableEnd() : Long.MAX_VALUE);
        boolean hasAdvanced = read.next.offset() > cursor.offset();
        if (hasAdvanced || from != consistentFrom) {
            write(target, batch -> {
                int count = use.apply(topic, read.records, batch);
                if (from != consistentFrom) {
                    StorePosition.putConsistentFrom(from, batch);
                }
                return count < read.records.size() ? read.positions.get(count - 1) : read.next;
            });
            consistentFrom = from;
            isEmpty &= !hasAdvanced;
        }
    }

    /** Returns true if more work is due. */
    private boolean maintain(TopicImage topic, SortedStore target) {
        AtomicBoolean isBusy = new AtomicBoolean();
        boolean hasWritten = write(target, batch -> {
            isBusy.set(use.maintain(topic, cursor.offset(), batch));
            return Position.of(cursor);
        });
        boolean hasOwnWork = target.poll(topic);
        sizeBytes = target.sizeBytes();
        purges.poll(topic, target);
        maintenanceDueMs = isBusy.get() ? 0 : SteadyClock.nowMs() + (hasWritten || hasOwnWork ? TICK_MS : IDLE_TICK_MS);
        return isBusy.get();
    }

    /**
     * Returns false if there was nothing to write.
     *
     * @param changes fills the batch, and returns the position of the store after it
     */
    private boolean write(SortedStore target, Function<StoreBatch, Position> changes) {
        try (StoreSnapshot before = target.snapshot()) {
            StoreBatch batch = new StoreBatch(before);
            Position next = changes.apply(batch);
            if (batch.count() == 0 && next.offset() == cursor.offset()) {
                return false;
            }
            new StorePosition(use.format(), next.offset(), next.leaderEpoch()).addTo(batch);
            purges.onWrite(batch);
            target.write(batch);
            cursor.moveTo(next.offset(), next.leaderEpoch());
            return true;
        }
    }

    private void publish(TopicImage topic, SortedStore target) {
        Published next = new Published(target, replicas(topic).leaderEpoch(), isInSync(topic), cursor.offset());
        published = next;
        if (readable() != null) {
            List<CompletableFuture<Boolean>> reached = new ArrayList<>();
            synchronized (waits) {
                waits.entrySet().removeIf(wait -> wait.getValue() <= next.offset && reached.add(wait.getKey()));
            }
            reached.forEach(it -> it.complete(true));
        }
    }

    private static SortedStoreException outdated(String reason) {
        return new SortedStoreException(Kind.DAMAGED, reason, null);
    }

    /** One failure is repaired without an operator, so only a second one before the log's end is a problem. */
    private void onFailure(RuntimeException failure) {
        Kind kind = failure instanceof SortedStoreException it ? it.kind() : Kind.UNAVAILABLE;
        if (kind == Kind.DAMAGED || kind == Kind.FAILED) {
            close();
        }
        setReady(false);
        mustRebuild |= kind == Kind.DAMAGED;
        String text = "the store of " + partition.topicPartition()
                + (kind == Kind.DAMAGED ? " is built again: " : " is failing: ")
                + Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        if (!text.equals(problem)) {
            LOG.warn("{}", text, failure instanceof SortedStoreException ? failure.getCause() : failure);
        }
        problem = failures > 0 ? text : "";
        stepAfter(FAILURE_BACKOFF.delayMs(failures++));
    }
}
