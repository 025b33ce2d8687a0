// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.log;

import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.gateway.search.SearchScan;
import io.tailrace.gateway.session.Position;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.keys.KeyHits;
import io.tailrace.log.keys.KeyIndex;
import io.tailrace.log.keys.KeyQuery;
import io.tailrace.log.keys.OpenRuns;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.WorkerPool;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link KeyIndex}es of this node. A partition gets one when it is first read by key here, whichever node leads it. The index follows
 * the log as a consumer of committed records, so shards and producers know nothing of it.
 *
 * <p>All state and all file access belong to one worker thread. Any thread may call the public methods.
 */
public final class KeyIndexes {

    private static final Logger LOG = LoggerFactory.getLogger(KeyIndexes.class);

    private static final int READ_BYTES = 1 << 20;
    private static final int MAX_READS_IN_FLIGHT = 4;
    private static final long BUFFER_BYTES = 2 << 20;

    /** The number of blocks that one step of a merge writes. It takes about a millisecond, and look-ups run between steps. */
    private static final int LEAVES_PER_STEP = 32;

    /** The disk space that indexes leave free in addition to the reserve of the logs, as they check it only before each write. */
    private static final long DISK_MARGIN_BYTES = 32 << 20;

    /** An index of less log than this is not rebuilt after compaction, as it takes little space. */
    private static final long MIN_STALE_LOG_BYTES = 16 << 20;

    /** The limit for the buffers of all indexes together. */
    private static final long MAX_HEAP_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / 32, BUFFER_BYTES, 64 << 20);

    private static final int MAX_OPEN_FILES = Math.clamp(Runtime.getRuntime().maxMemory() >> 21, 16, 256);

    /** The interval at which open indexes read new records, so that a lookup has little left to read. */
    private static final long FOLLOW_MS = 10_000;

    private static final long CLEAN_MS = TimeUnit.MINUTES.toMillis(10);
    private static final long CLOSE_IDLE_MS = TimeUnit.HOURS.toMillis(1);
    private static final long NO_TIMER = -1;
    private static final int NEVER = Integer.MIN_VALUE;

    private final VertxInternal vertx;

    private final ContextInternal context;
    private final LogShards logs;
    private final MetadataView metadata;
    private final IndexDirectories directories;
    private final KeyIndex.Config config;
    private final IndexFailures failures = new IndexFailures();
    private final OpenRuns openRuns = new OpenRuns(MAX_OPEN_FILES);
    private final Map<PartitionKey, Follower> open = new HashMap<>();

    /** The indexes that wait to read the log, because only a few reads may be in flight. */
    private final Queue<Follower> behind = new ArrayDeque<>();

    /** The indexes that have runs to merge. They take turns, one step at a time; a task for that is queued whenever this is not empty. */
    private final Queue<Follower> merging = new ArrayDeque<>();

    private final Promise<Void> drained = Promise.promise();
    private final long cleanTimer;
    private long followTimer = NO_TIMER;

    private final ReadBuffer readBuffer = new ReadBuffer(READ_BYTES);
    private int readsInFlight;
    private long heapBytes;
    private boolean closed;

    /**
     * @param root has a directory for each indexed partition; it is created when it is needed
     * @param minFreeBytes the disk space that indexes leave to the logs
     */
    public KeyIndexes(Vertx vertx, LogShards logs, MetadataView metadata, Disk disk, Path root, long minFreeBytes) {
        this.vertx = (VertxInternal) vertx;
        WorkerPool pool = this.vertx
                .createSharedWorkerPool("tailrace-key-index", 1, 1, TimeUnit.MINUTES)
                .get();
        this.context = this.vertx
                .contextBuilder()
                .withThreadingModel(ThreadingModel.WORKER)
                .withWorkerPool(pool)
                .build();
        this.logs = logs;
        this.metadata = metadata;
        this.directories = new IndexDirectories(disk, root);
        this.config = new KeyIndex.Config(
                BUFFER_BYTES, LEAVES_PER_STEP, SearchScan.MAX_RECORD_BYTES, minFreeBytes + DISK_MARGIN_BYTES);
        this.cleanTimer = context.setPeriodic(CLEAN_MS, due -> clean(System.currentTimeMillis()));
    }

    /**
     * Looks up keys in some partitions, after each index has caught up with its query's range. Completes on the caller's context, and never
     * fails.
     *
     * @param maxWaitMs counts from the start of the catch-up, so an index that takes hours to build delays only the first callers
     * @return without the partitions whose log the caller must scan
     */
    public Future<Map<PartitionKey, KeyHits>> find(Map<PartitionKey, KeyQuery> queries, long maxWaitMs) {
        if (queries.isEmpty()) {
            return Future.succeededFuture(Map.of());
        }
        Promise<Map<PartitionKey, KeyHits>> done = vertx.getOrCreateContext().promise();
        PendingHits results = new PendingHits(queries.size(), done);
        context.runOnContext(here -> queries.forEach((partition, query) -> {
            Follower follower = closed ? null : follower(partition);
            if (follower == null) {
                results.add(partition, Optional.empty());
            } else {
                follower.submit(new Request(query, results), maxWaitMs);
            }
        }));
        return done.future();
    }

    /** Looks up keys in one partition. The result is empty if the caller must scan the log. */
    public Future<Optional<KeyHits>> find(PartitionKey partition, KeyQuery query, long maxWaitMs) {
        return find(Map.of(partition, query), maxWaitMs).map(found -> Optional.ofNullable(found.get(partition)));
    }

    /** Returns a text for clients if the disk keeps an index of this topic from being built. */
    public Optional<String> diskProblem(Uuid topicId) {
        return failures.describe(topicId);
    }

    /** Stops indexing, and completes when no read is in flight. */
    public Future<Void> close() {
        Promise<Void> done = vertx.getOrCreateContext().promise();
        context.runOnContext(here -> {
            closed = true;
            vertx.cancelTimer(cleanTimer);
            vertx.cancelTimer(followTimer);
            drained.future().onComplete(done);
            open.values().forEach(Follower::resume);
            readOn();
        });
        return done.future();
    }

    private @Nullable Follower follower(PartitionKey partition) {
        try {
            Follower follower = open.computeIfAbsent(partition, Follower::new);
            if (followTimer == NO_TIMER) {
                followTimer = context.setPeriodic(FOLLOW_MS, due -> follow(SteadyClock.nowMs()));
            }
            return follower;
        } catch (StorageException e) {
            failures.add(partition, e);
            return null;
        }
    }

    private void follow(long nowMs) {
        for (Follower follower : List.copyOf(open.values())) {
            boolean isDeleted = follower.partition.in(metadata.image()).isEmpty();
            boolean isBusy = follower.isReading || follower.isMerging;
            if (!isBusy && (isDeleted || nowMs - follower.usedMs > CLOSE_IDLE_MS)) {
                open.remove(follower.partition);
                follower.index.closeFiles();
                failures.clear(follower.partition);
                heapBytes -= follower.index.heapBytes();
                if (isDeleted) {
                    directories.delete(directories.of(follower.partition));
                }
            } else {
                follower.catchUp();
            }
        }
        if (open.isEmpty()) {
            vertx.cancelTimer(followTimer);
            followTimer = NO_TIMER;
        }
    }

    /** Deletes the indexes of deleted topics and those that nobody uses, and rebuilds those that compaction has made mostly stale. */
    private void clean(long nowMs) {
        failures.retainTopics(metadata.image().topicNames().keySet());
        directories.deleteUnused(open.keySet(), metadata.image().topicNames().keySet(), nowMs);
        if (!open.isEmpty()) {
            logs.describe()
                    .onSuccess(nodes -> nodes.forEach((node, shards) ->
                            shards.forEach(shard -> shard.partitions().forEach(log -> resetIfStale(node, log)))))
                    .onFailure(e -> LOG.warn("cannot compare the key indexes with their logs", e));
        }
    }

    private void resetIfStale(int node, DescribePartitions.Partition log) {
        Follower follower = open.get(log.key());
        if (follower != null
                && !metadata.image().remote().logs().containsKey(log.key().topicId()) // the size is only the local part
                && log.key()
                        .in(metadata.image())
                        .filter(it -> it.leader() == node)
                        .isPresent()
                && follower.index.logBytes() > 4 * log.bytes() + MIN_STALE_LOG_BYTES) {
            follower.reset(log.logStartOffset());
        }
    }

    private void readOn() {
        while (!behind.isEmpty() && (closed || readsInFlight < MAX_READS_IN_FLIGHT)) {
            Follower next = behind.remove();
            if (closed) {
                next.stop();
            } else {
                readsInFlight++;
                next.read().onComplete(done -> {
                    readsInFlight--;
                    context.runOnContext(later -> readOn());
                });
            }
        }
        if (readsInFlight == 0) {
            readBuffer.free();
            if (closed) {
                open.values().forEach(follower -> follower.index.closeFiles());
                drained.tryComplete();
            }
        }
    }

    private void mergeOn() {
        Follower next = merging.element();
        next.isMerging = !closed && next.merge();
        merging.remove();
        if (next.isMerging) {
            merging.add(next);
        }
        if (!merging.isEmpty()) {
            context.runOnContext(later -> mergeOn());
        }
    }

    private record Request(KeyQuery query, PendingHits results) {}

    /** Keeps one index up to date, and holds the requests that wait for it. Each subscription or search has at most one for a partition. */
    private final class Follower {
        private final PartitionKey partition;
        private final KeyIndex index;

        /**
         * The waiting requests: {@code early} ones arrived before the running log read began, and {@code late} ones
         * after. Only the early ones can rely on the end offset that this read reports.
         */
        private final Map<Request, Long> early = new HashMap<>();

        private final Map<Request, Long> late = new HashMap<>();

        /** The partition's leader epoch when the index was last compared with the log. Only a new leader can truncate committed records. */
        private int checkedEpoch = NEVER;

        private long emptyUntil;
        private long usedMs;
        private long catchUpStartMs;
        private boolean isReading;
        private boolean isMerging;

        /** False until the last keys of the files that were found at the start have been compared with the log. */
        private boolean isVerified;

        /** True while a catch-up waits for a merge, because the index is full. */
        private boolean isPaused;

        Follower(PartitionKey partition) {
            this.partition = partition;
            this.index = new KeyIndex(directories.disk(), directories.of(partition), config, openRuns);
            this.isVerified = index.endOffset() == index.startOffset();
        }

        private int leaderEpoch() {
            return partition
                    .in(metadata.image())
                    .map(PartitionImage::leaderEpoch)
                    .orElse(KeyIndex.NO_EPOCH);
        }

        private boolean covers(KeyQuery query) {
            return checkedEpoch == leaderEpoch() && query.until() <= Math.max(index.endOffset(), emptyUntil);
        }

        void submit(Request request, long maxWaitMs) {
            usedMs = SteadyClock.nowMs();
            // A blocked index is retried by the periodic catch-up, so that requests do not wait for each failing
            // attempt.
            if (covers(request.query()) || failures.isBlocked(partition)) {
                answer(request);
                return;
            }
            catchUp();
            long leftMs = catchUpStartMs + maxWaitMs - usedMs;
            if (leftMs <= 0) {
                answer(request);
                return;
            }
            late.put(request, context.setTimer(leftMs, due -> {
                if (early.remove(request) != null || late.remove(request) != null) {
                    answer(request);
                }
            }));
        }

        void catchUp() {
            if (!isReading) {
                isReading = true;
                catchUpStartMs = SteadyClock.nowMs();
                behind.add(this);
                // In a later task, so that the requests that are already queued share the read.
                context.runOnContext(later -> readOn());
            }
        }

        Future<?> read() {
            early.putAll(late);
            late.clear();
            int epoch = leaderEpoch();
            Position at = nextRead();
            return context.succeededFuture()
                    .compose(now -> LogReads.askChecked(logs, partition, at, READ_BYTES))
                    .map(result -> apply(at, epoch, result))
                    .onSuccess(this::onRead)
                    .onFailure(failure -> {
                        onFailure(failure);
                        stop();
                    });
        }

        private Position nextRead() {
            return isVerified ? new Position(index.endOffset(), index.lastEpoch()) : Position.at(index.sampleOffset());
        }

        /** Indexes the result of a read. Returns true if the log has more. */
        private boolean apply(Position at, int epoch, Read.Result result) {
            ByteBuffer batches = readBuffer.copyAndRelease(result.records());
            if (closed || !at.equals(nextRead())) {
                return true; // the index was reset meanwhile
            }
            if (result.error() == Errors.OFFSET_OUT_OF_RANGE || result.diverging() != null) {
                long start = Math.max(0, result.logStartOffset());
                reset(start);
                return !at.equals(Position.at(start));
            }
            if (result.error() != Errors.NONE) {
                return false; // The waiting requests fall back to scanning, which reports the partition as unavailable
            }
            if (!isVerified) {
                if (!index.matches(batches)) {
                    LOG.warn("{}: the key index does not match its log, and is rebuilt", partition.topicPartition());
                    reset(result.logStartOffset());
                }
                isVerified = true;
                return true;
            }
            long before = index.heapBytes();
            try {
                if (!index.retainFrom(result.logStartOffset())) {
                    emptyUntil = 0;
                    return true;
                }
                checkedEpoch = epoch;
                emptyUntil = batches.hasRemaining() ? 0 : result.lastStableOffset();
                index.add(batches);
                if (index.heapBytes() < before || index.endOffset() >= result.lastStableOffset()) {
                    failures.clear(partition); // it has written its buffer, or has caught up
                }
            } finally {
                heapBytes += index.heapBytes() - before;
            }
            while (heapBytes > MAX_HEAP_BYTES) {
                Collections.max(open.values(), Comparator.comparingLong(it -> it.index.heapBytes()))
                        .flush();
            }
            return (index.isFull() || index.endOffset() > at.offset()) && index.endOffset() < result.lastStableOffset();
        }

        private void onRead(boolean hasMore) {
            release(early, request -> !hasMore || covers(request.query()));
            release(late, request -> covers(request.query()));
            isReading = hasMore;
            isPaused = hasMore && index.isFull() && !closed;
            if (hasMore && !isPaused) {
                behind.add(this);
            } else if (!late.isEmpty()) {
                catchUp();
            }
            scheduleMerge();
        }

        private void scheduleMerge() {
            if (!isMerging && index.needsMerge(isReading)) {
                isMerging = true;
                merging.add(this);
                if (merging.size() == 1) {
                    context.runOnContext(later -> mergeOn());
                }
            }
        }

        /** Does one step of a merge, and resumes a paused catch-up if the index has room again. Returns true if steps remain. */
        private boolean merge() {
            try {
                boolean hasMore = index.merge(isReading);
                if (!index.isFull()) {
                    resume();
                }
                return hasMore;
            } catch (RuntimeException e) {
                onFailure(e);
                if (isPaused) {
                    stop();
                }
                return false;
            }
        }

        private void resume() {
            if (isPaused) {
                isPaused = false;
                behind.add(this);
                context.runOnContext(later -> readOn());
            }
        }

        void stop() {
            isPaused = false;
            isReading = false;
            release(early, any -> true);
            release(late, any -> true);
        }

        private void release(Map<Request, Long> waiting, Predicate<Request> isReady) {
            for (Request request : waiting.keySet().stream().filter(isReady).toList()) {
                vertx.cancelTimer(Objects.requireNonNull(waiting.remove(request)));
                answer(request);
            }
        }

        private void answer(Request request) {
            Optional<KeyHits> hits = Optional.empty();
            try {
                if (checkedEpoch == leaderEpoch()) {
                    hits = index.find(request.query(), emptyUntil);
                }
            } catch (RuntimeException e) {
                onFailure(e);
            }
            request.results().add(partition, hits);
        }

        private void flush() {
            heapBytes -= index.heapBytes();
            try {
                index.flush();
                scheduleMerge();
            } finally {
                heapBytes += index.heapBytes();
            }
        }

        private void reset(long offset) {
            heapBytes -= index.heapBytes();
            checkedEpoch = NEVER;
            isVerified = true;
            emptyUntil = 0;
            index.reset(offset);
        }

        private void onFailure(Throwable failure) {
            failures.add(partition, failure);
            if (failure instanceof StorageException e && e.kind() != StorageException.Kind.NO_SPACE) {
                try {
                    reset(0);
                } catch (StorageException again) {
                    LOG.debug("cannot delete the files of a key index", again);
                }
            }
        }
    }
}
