// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.partitions.RemoteBatches;
import io.tailrace.broker.partitions.RemoteStore;
import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.broker.time.Metronome;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.log.TimestampedOffset;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Reads records from the remote store. It caches the indexes of objects in memory, and downloaded blocks on disk. All
 * state is confined to this verticle's event loop.
 */
public final class RemoteReader extends VerticleBase implements RemoteStore {
    static final long TICK_MS = 2_000;

    private static final int THREADS = 8;

    /** An unused download is evicted after this time. It holds a file and disk space, even if its topic was deleted. */
    private static final long MAX_IDLE_MS = 300_000;

    /** The read-ahead doubles with each block that is read in sequence, up to this number of blocks. */
    private static final int MAX_READ_AHEAD_BLOCKS = 32;

    /**
     * The maximum number of blocks that one read-ahead request downloads. Larger requests raise the throughput of a
     * store with a high latency.
     */
    private static final int BLOCKS_PER_REQUEST = 4;

    private static final int MAX_SEQUENCES = 1_024;

    /** The size of the index cache, counted in encoded bytes. Decoded indexes take about three times as much heap. */
    private static final int INDEX_CACHE_BYTES = 4 << 20;

    /** A block, with the name and the index of the object that contains it. */
    private record BlockLocation(String object, ObjectIndex index, ObjectIndex.Block block) {
        String name() {
            return object + "@" + block.position();
        }

        boolean isLarge() {
            return block.bytes() > ObjectWriter.BLOCK_BYTES;
        }
    }

    private final TieringSettings settings;
    private final TieringDependencies dependencies;
    private final Disk disk;
    private final TieringStatus status;
    private final DownloadCache<ObjectIndex> indexes = new DownloadCache<>(INDEX_CACHE_BYTES, evicted -> {});
    private final DownloadCache<List<RemoteSpan>> groups = new DownloadCache<>(INDEX_CACHE_BYTES, evicted -> {});
    private final DownloadCache<CachedBlock> blocks;

    /**
     * The current read-ahead, in blocks, of each sequential reader. The key is the log's folder and the offset that the
     * reader is expected to request next.
     */
    private final LinkedHashMap<String, Integer> sequences = new LinkedHashMap<>();

    private StoreThreads threads;
    private StoreThreads checkThreads;
    private ObjectChecker checker;
    private long tickId;
    private long nextFile;

    @SuppressWarnings("NullAway.Init") // start() initializes the remaining fields
    public RemoteReader(TieringSettings settings, TieringDependencies dependencies, Disk disk) {
        this.settings = settings;
        this.dependencies = dependencies;
        this.disk = disk;
        this.status = dependencies.status();
        this.blocks = new DownloadCache<>(
                settings.cacheBytes(), evicted -> evicted.file().release());
    }

    @Override
    public Future<?> start() {
        threads = newThreads("tailrace-remote-download", THREADS);
        checkThreads = newThreads("tailrace-remote-check", ObjectChecker.THREADS);
        checker = new ObjectChecker(vertx, settings, dependencies, checkThreads, disk);
        RemoteScrub scrub = new RemoteScrub(settings, dependencies, checker);
        tickId = Metronome.setPeriodic(vertx, TICK_MS, () -> {
            checker.tick();
            scrub.tick();
            List.of(indexes, groups, blocks).forEach(it -> it.evictUnusedSince(SteadyClock.nowMs() - MAX_IDLE_MS));
        });
        return Future.succeededFuture();
    }

    private StoreThreads newThreads(String name, int count) {
        return new StoreThreads(vertx, name, count, dependencies.stores().get(), settings.secret());
    }

    @Override
    public Future<?> stop() {
        vertx.cancelTimer(tickId);
        return Future.join(threads.close(), checkThreads.close()).andThen(closed -> blocks.evictTo(0));
    }

    @Override
    public boolean isLost(PartitionKey partition, long offset) {
        return status.loss(partition, offset, dependencies.metadata().image().remote())
                .isPresent();
    }

    @Override
    public long neededFrom(PartitionKey partition, RemoteLog log) {
        return checker.neededFrom(partition, log);
    }

    @Override
    public Future<Long> confirm(PartitionKey partition, long fromOffset, long toExclusive, boolean isFull) {
        Promise<Long> result = Promise.promise();
        context.runOnContext(begun ->
                checker.confirm(partition, fromOffset, toExclusive, isFull).onComplete(result));
        return result.future();
    }

    @Override
    public Future<RemoteBatches> read(PartitionKey partition, RemoteLog log, long offset) {
        LogFolder folder = LogFolder.of(partition, log);
        return onContext(partition, () -> find(folder, log, offset, Long.MIN_VALUE)
                .compose(found -> {
                    BlockLocation place = found.orElseThrow();
                    Future<RemoteBatches> batches =
                            use(place, false, block -> block.open(place.index().aborted()));
                    long next = place.block().endOffset();
                    // A reader that takes a block in several fetches keeps the read-ahead that its first one set.
                    int count = Math.clamp(
                            2L * sequences.getOrDefault(folder.name() + "@" + offset, 0),
                            sequences.getOrDefault(folder.name() + "@" + next, 1),
                            MAX_READ_AHEAD_BLOCKS);
                    sequences.putLast(folder.name() + "@" + next, count);
                    if (sequences.size() > MAX_SEQUENCES) {
                        sequences.pollFirstEntry();
                    }
                    readAhead(folder, log, next, count);
                    return batches;
                })
                .recover(cause -> cause instanceof DamagedObjectException
                        ? suspect(partition, log, offset, cause)
                        : Future.failedFuture(cause)));
    }

    /** Has {@link ObjectChecker} look at the object, which also finds its exact range. Fails with {@code cause}. */
    private <T> Future<T> suspect(PartitionKey partition, RemoteLog log, long offset, Throwable cause) {
        status.health()
                .suspect(new ObjectHealth.Damage(
                        partition, log.generation(), offset, offset + 1, 1, Deadlines.reason(cause), Long.MIN_VALUE));
        return Future.failedFuture(cause);
    }

    /**
     * Prefetches about {@code count} blocks from {@code offset} on. Each request ends at a multiple of
     * {@link #BLOCKS_PER_REQUEST}; otherwise a reader that advances by one block would cause one request per block.
     */
    private void readAhead(LogFolder folder, RemoteLog log, long offset, int count) {
        find(folder, log, offset, Long.MIN_VALUE)
                .onSuccess(found -> found.ifPresent(first -> {
                    List<ObjectIndex.Block> all = first.index().blocks();
                    int from = all.indexOf(first.block());
                    int length = Math.min(
                            all.size() - from, count == 1 ? 1 : BLOCKS_PER_REQUEST - from % BLOCKS_PER_REQUEST);
                    List<ObjectIndex.Block> request = all.subList(from, from + length);
                    if (readAhead(first, request) && count > length) {
                        readAhead(folder, log, request.getLast().endOffset(), Math.max(2, count - length));
                    }
                }));
    }

    /**
     * Prefetches adjacent blocks in one request, and returns false if the cache has no room for all of them. A failed
     * prefetch is ignored; the reader that needs the block downloads it again.
     */
    private boolean readAhead(BlockLocation first, List<ObjectIndex.Block> adjacent) {
        List<ObjectIndex.Block> wanted = new ArrayList<>();
        Promise<List<CachedBlock>> downloaded = Promise.promise();
        boolean hasRoom = true;
        for (ObjectIndex.Block block : adjacent) {
            String name = new BlockLocation(first.object(), first.index(), block).name();
            int index = wanted.size();
            if (blocks.contains(name)) {
                if (index > 0) {
                    break;
                }
            } else if (blocks.readAhead(
                    name, block.bytes(), () -> downloaded.future().map(all -> all.get(index)))) {
                wanted.add(block);
            } else {
                hasRoom = false;
                break;
            }
        }
        if (!wanted.isEmpty()) {
            download(first.object(), wanted).onComplete(downloaded);
        }
        return hasRoom;
    }

    @Override
    public Future<Optional<TimestampedOffset>> search(PartitionKey partition, RemoteLog log, long timestampMs) {
        return onContext(partition, () -> search(LogFolder.of(partition, log), log, log.startOffset(), timestampMs));
    }

    private Future<Optional<TimestampedOffset>> search(LogFolder folder, RemoteLog log, long offset, long timestampMs) {
        return find(folder, log, offset, timestampMs)
                .compose(found -> found.isEmpty()
                        ? Future.succeededFuture(Optional.empty())
                        : use(found.get(), found.get().isLarge(), block -> block.search(timestampMs, offset))
                                .compose(record -> record.isPresent()
                                        ? Future.succeededFuture(record)
                                        : search(
                                                folder, log, found.get().block().endOffset(), timestampMs)));
    }

    /**
     * Finds the first block that ends after {@code offset} and contains a timestamp of at least {@code timestampMs}.
     */
    private Future<Optional<BlockLocation>> find(LogFolder folder, RemoteLog log, long offset, long timestampMs) {
        return offset >= log.endOffset()
                ? Future.succeededFuture(Optional.empty())
                : find(folder, log, log.spans(), offset, timestampMs);
    }

    private Future<Optional<BlockLocation>> find(
            LogFolder folder, RemoteLog log, List<RemoteSpan> spans, long offset, long timestampMs) {
        RemoteSpan span = spans.stream()
                .filter(it -> it.endOffset() > offset && it.maxTimestampMs() >= timestampMs)
                .findFirst()
                .orElse(null);
        if (span == null) {
            return find(folder, log, spans.getLast().endOffset(), timestampMs);
        }
        String object = folder.resolve(LogFolder.leaf(span));
        if (span.isGroup()) {
            return groups.get(object + "#" + span.level(), 0, () -> inStore(it -> it.members(folder, span)))
                    .compose(members -> find(folder, log, members, offset, timestampMs));
        }
        return indexes.get(object, span.object().indexBytes(), () -> inStore(it -> it.index(folder, span)))
                .compose(index -> index.blocks().stream()
                        .filter(it -> it.endOffset() > offset && it.maxTimestampMs() >= timestampMs)
                        .findFirst()
                        .map(block -> Future.succeededFuture(Optional.of(new BlockLocation(object, index, block))))
                        .orElseGet(() -> find(folder, log, span.endOffset(), timestampMs)));
    }

    /**
     * Downloads the block unless it is cached, and then applies {@code work} to it. The work runs on a general worker
     * thread, so it cannot queue behind requests to a hanging store.
     *
     * @param isSerial true for work that holds a large batch on the heap; only one of those runs at a time
     */
    private <T> Future<T> use(BlockLocation place, boolean isSerial, Function<CachedBlock, T> work) {
        return blocks.get(place.name(), place.block().bytes(), () -> download(place.object(), List.of(place.block()))
                        .map(List::getFirst))
                .compose(block -> {
                    block.file().retain();
                    return context.executeBlocking(() -> work.apply(block), isSerial)
                            .andThen(done -> block.file().release());
                });
    }

    private Future<List<CachedBlock>> download(String object, List<ObjectIndex.Block> adjacent) {
        Path file = settings.cacheDirectory().resolve("remote-block-" + nextFile++ + ".tmp");
        return inStore(folder -> {
                    if (disk.usableBytes(settings.cacheDirectory()) < settings.minFreeBytes() / 2) {
                        throw new StorageException(
                                Kind.NO_SPACE, settings.cacheDirectory() + " has no room for downloads");
                    }
                    List<CachedBlock> cached = CachedBlock.download(folder, object, adjacent, disk, file);
                    status.downloaded(adjacent.getLast().endPosition()
                            - adjacent.getFirst().position());
                    return cached;
                })
                .onFailure(cause -> {
                    if (cause instanceof StorageException it && it.kind() == Kind.NO_SPACE) {
                        blocks.evictTo(0);
                    }
                });
    }

    private <T> Future<T> inStore(StoreThreads.Task<T> task) {
        return threads.run(dependencies.metadata().image().remote().storeId().orElseThrow(), folder -> {
            try {
                return task.run(folder);
            } catch (DamagedObjectException damaged) {
                // Report the real cause if the object only seems damaged, because the store is not mounted or the
                // secret is wrong.
                folder.check();
                throw damaged;
            }
        });
    }

    private <T> Future<T> onContext(PartitionKey partition, Supplier<Future<T>> work) {
        Promise<T> result = Promise.promise();
        context.runOnContext(begun -> Future.succeededFuture()
                .compose(ready -> work.get())
                .onFailure(cause -> {
                    if (!(cause instanceof BusyException)) {
                        status.failed(TieringStatus.Operation.DOWNLOAD, partition.topicPartition(), cause);
                    }
                })
                .onSuccess(read -> status.succeeded(TieringStatus.Operation.DOWNLOAD, partition.topicPartition()))
                .onComplete(result));
        return result.future();
    }
}
