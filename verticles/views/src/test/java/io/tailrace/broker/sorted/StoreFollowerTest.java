// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.sorted;

import static io.tailrace.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cluster.access.AccessImage;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.store.SortedStore;
import io.tailrace.cluster.store.SortedStoreException;
import io.tailrace.cluster.store.StoreBatch;
import io.tailrace.cluster.store.StoreEngine;
import io.tailrace.cluster.store.StorePosition;
import io.tailrace.cluster.store.StoreReader;
import io.tailrace.cluster.store.StoreSnapshot;
import io.tailrace.cluster.store.StoreUse;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.log.LogConfig;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.log.disk.RealDisk;
import io.tailrace.support.Eventually;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test plays the shard, so that it decides what the log has lost while a store was closed. */
@Tag("slow")
class StoreFollowerTest {

    private static final PartitionKey PARTITION = new PartitionKey(new Uuid(1, 1), "t", 0);

    private final Vertx vertx = Vertx.vertx();
    private final Replica replica = new Replica();
    private NodeStores stores;
    private LogConfig config = LogConfig.DEFAULT;

    @TempDir
    Path root;

    private record Keys(String name, int format) implements StoreUse {
        @Override
        public boolean covers(TopicImage topic) {
            return true;
        }

        @Override
        public int apply(TopicImage topic, List<Record> records, StoreBatch batch) {
            // It acts as if each record filled the batch.
            records.stream().limit(1).forEach(record -> batch.put(Utils.toArray(record.key()), new byte[0]));
            return Math.min(1, records.size());
        }
    }

    private static final class Replica implements LogShards, MetadataView {
        final NavigableMap<Long, String> log = new ConcurrentSkipListMap<>();
        volatile ClusterImage image = ClusterImage.empty("c");
        volatile int epoch;
        volatile long start;
        volatile boolean isEndUnknown;
        volatile boolean hasAllDeletions;

        /** The offset of each answered read. */
        final BlockingQueue<Long> reads = new LinkedBlockingQueue<>();

        volatile Consumer<ClusterImage> listener = image -> {};

        @Override
        @SuppressWarnings("unchecked") // the reply of a Read; nobody looks at that of a ReleaseRead
        public <R> Future<R> ask(PartitionKey partition, LogRequest<R> request) {
            return Vertx.currentContext()
                    .owner()
                    .timer(5)
                    .map(due -> request instanceof Read read
                            ? (R) new Read.Reply(List.of(answer(read.parts().getFirst())))
                            : null);
        }

        private Read.Result answer(Read.Part part) {
            Read.Result result = read(part).withUnknownEnd(isEndUnknown);
            Read.Result vouched = hasAllDeletions ? result.withAllDeletions() : result;
            reads.add(part.fetchOffset());
            return vouched;
        }

        private Read.Result read(Read.Part part) {
            long end = log.lastKey() + 1;
            Map.Entry<Long, String> next = log.ceilingEntry(part.fetchOffset());
            if (part.fetchOffset() < start) {
                return new Read.Result(
                        Errors.OFFSET_OUT_OF_RANGE, LogRead.Records.empty(0), end, end, start, null, null);
            }
            if (part.lastFetchedEpoch() >= 0 && part.lastFetchedEpoch() < epoch) {
                return new Read.Result(
                        Errors.NONE, LogRead.Records.empty(0), end, end, 0, null, new Read.Divergence(0, 0));
            }
            if (next == null) {
                return Read.Result.nothing(end, end, start, true);
            }
            SimpleRecord[] consecutive = LongStream.iterate(next.getKey(), log::containsKey, offset -> offset + 1)
                    .limit(100)
                    .mapToObj(offset -> new SimpleRecord(log.get(offset).getBytes(UTF_8), new byte[0]))
                    .toArray(SimpleRecord[]::new);
            ByteBuffer batch = MemoryRecords.withRecords(next.getKey(), Compression.NONE, epoch, consecutive)
                    .buffer();
            LogRead.Records records = new LogRead.Records(
                    List.of(new LogSlice.OfMemory(batch, () -> {})),
                    batch.remaining(),
                    next.getKey(),
                    next.getKey() + consecutive.length);
            return new Read.Result(Errors.NONE, records, end, end, start, List.of(), null);
        }

        @Override
        public Future<Map<Integer, List<DescribePartitions.Reply>>> describe() {
            throw new UnsupportedOperationException();
        }

        @Override
        public ClusterImage image() {
            return image;
        }

        @Override
        public void onChange(Consumer<ClusterImage> added) {
            listener = added;
        }
    }

    private void place(PartitionImage partition) {
        TopicImage topic = new TopicImage("t", PARTITION.topicId(), List.of(partition), Map.of());
        replica.image = new ClusterImage(
                "c",
                1,
                1,
                Map.of("t", topic),
                Map.of(topic.id(), "t"),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                0,
                AccessImage.EMPTY);
        replica.listener.accept(replica.image);
    }

    /** Makes this node a follower of node 2. */
    private void follow(boolean isInSync) {
        place(PartitionImage.created(0, List.of(2, 1)).withIsr(isInSync ? List.of(2, 1) : List.of(2)));
    }

    /** Returns when the store has asked for this offset again, and so has handled the first answer. */
    private void awaitTwoReadsAt(long offset) {
        replica.reads.clear();
        Eventually.await()
                .until(() -> replica.reads.stream().filter(it -> it == offset).count() >= 2);
    }

    @BeforeEach
    void applyOneRecordAndStop() throws Exception {
        place(PartitionImage.created(0, List.of(1)));
        replica.log.put(0L, "old");
        start(1, 0);
        assertThat(keys()).containsExactly("old");
        stores.stop().await();
        replica.log.clear();
    }

    @AfterEach
    void stop() {
        stores.stop().await();
        vertx.close().await();
    }

    private void start(int format, long minFreeBytes) {
        start(format, new RocksEngine(new RealDisk(), root, 8 << 20, minFreeBytes));
    }

    private void start(int format, StoreEngine engine) {
        stores = new NodeStores(
                vertx,
                new NodeStores.Dependencies(1, replica, replica, engine, topic -> config),
                List.of(new Keys("keys", format)),
                1);
        stores.start().await();
    }

    private List<String> keys() throws Exception {
        assertThat(stores.whenApplied(PARTITION, replica.log.lastKey() + 1, Eventually.TIMEOUT.toMillis())
                        .toCompletableFuture()
                        .get())
                .isTrue();
        List<String> keys = new ArrayList<>();
        try (StoreSnapshot store = stores.snapshot(PARTITION);
                StoreReader.Cursor entries = store.scan(new byte[] {1}, new byte[] {-1}, false)) {
            while (entries.next()) {
                keys.add(new String(entries.key(), UTF_8));
            }
        }
        return keys;
    }

    @Test
    void aStoreFromATrimmedLogIsNotWholeUntilTheRecordsReturn() throws Exception {
        replica.log.put(2L, "last");
        replica.start = 2;
        start(1, 0);

        assertThat(keys()).containsExactly("last");
        assertThat(logStart()).isEqualTo(2);
        Eventually.await().untilAsserted(() -> assertThat(stores.problems())
                .singleElement()
                .asString()
                .contains("trimmed to offset 2", "lacks"));

        replica.log.putAll(Map.of(0L, "old", 1L, "next"));
        replica.start = 0;
        Eventually.await().ignoreExceptions().untilAsserted(() -> assertThat(keys())
                .containsExactly("last", "next", "old"));
        assertThat(logStart()).isZero();
        Eventually.await().until(() -> stores.problems().isEmpty());
    }

    @Test
    void aStoreThatHasTheTrimmedRecordsKeepsThemAndReportsTheLog() throws Exception {
        replica.log.put(1L, "next");
        replica.start = 1;
        start(1, 0);

        assertThat(keys()).containsExactly("next", "old");
        assertThat(logStart()).isZero();
        Eventually.await()
                .untilAsserted(() ->
                        assertThat(stores.problems()).singleElement().asString().contains("cannot be built again"));
    }

    @Test
    void aFollowerIsStartingWhileANewReleaseBuildsItsStoreAgain() {
        LongStream.range(0, 100_000).forEach(offset -> replica.log.put(offset, "key"));
        follow(true);
        start(2, 0);
        assertThat(stores.starting()).isOne();
        Eventually.await().until(() -> stores.hasApplied(PARTITION, 3));
        assertThat(stores.starting()).isOne();

        // Waiting for the store of a leader would only keep its node from serving.
        place(PartitionImage.created(0, List.of(1, 2)));
        assertThat(stores.starting()).isZero();
        follow(true);
        assertThat(stores.starting()).isOne();

        replica.log.tailMap(9_000L).clear();
        Eventually.await().until(() -> stores.starting() == 0);
    }

    @Test
    void nobodyWaitsForAStoreThatLacksRoom() {
        LongStream.range(0, 100_000).forEach(offset -> replica.log.put(offset, "key"));
        follow(true);
        start(2, Long.MAX_VALUE / 2);

        Eventually.await().until(() -> !stores.problems().isEmpty());
        assertThat(stores.starting()).isZero();
    }

    private long logStart() {
        try (StoreSnapshot store = stores.snapshot(PARTITION)) {
            return StorePosition.logStart(store);
        }
    }

    @Test
    void aStoreThatIsBuiltAgainNoLongerHasItsOffsets() throws Exception {
        replica.log.put(1L, "next");
        start(1, 0);
        assertThat(keys()).containsExactly("next", "old");
        assertThat(stores.hasApplied(PARTITION, 2)).isTrue();
        assertThat(stores.hasApplied(PARTITION, 3)).isFalse();

        replica.log.put(0L, "other");
        replica.log.remove(1L);
        replica.epoch = 1;

        Eventually.await().until(() -> !stores.hasApplied(PARTITION, 2) && stores.hasApplied(PARTITION, 1));
    }

    @Test
    void aStoreContinuesWhereItStopped() throws Exception {
        replica.log.put(1L, "next");
        start(1, 0);

        assertThat(keys()).containsExactly("next", "old");
    }

    @Test
    void aStoreThatMayHaveMissedATombstoneStartsAgainAndThenCrossesGaps() throws Exception {
        replica.log.putAll(Map.of(2L, "a", 9L, "b"));
        start(1, 0);

        assertThat(keys()).containsExactly("a", "b");
    }

    @Test
    void aStoreThatHasMissedARecordIsConsistentOnlyFromTheKnownEndOfTheLog() throws Exception {
        replica.log.putAll(Map.of(1L, "a", 2L, "b"));
        start(1, 0);
        assertThat(consistentFrom()).isZero();
        stores.stop().await();

        replica.isEndUnknown = true;
        replica.log.putAll(Map.of(4L, "c", 5L, "d"));
        start(1, 0);
        assertThat(consistentFrom()).isEqualTo(Long.MAX_VALUE);
        stores.stop().await();

        replica.isEndUnknown = false;
        start(1, 0);
        assertThat(consistentFrom()).isEqualTo(6);
        replica.log.put(6L, "e");
        assertThat(consistentFrom()).isEqualTo(6);
    }

    private long consistentFrom() throws Exception {
        assertThat(keys()).containsAll(replica.log.values());
        try (StoreSnapshot store = stores.snapshot(PARTITION)) {
            return StorePosition.consistentFrom(store);
        }
    }

    @Test
    void aDivergedStoreIsNeverRead() throws Exception {
        replica.epoch = 1;
        replica.log.put(0L, "other");
        start(1, 0);

        assertThat(keys()).containsExactly("other");
    }

    @Test
    void aStoreOfAnotherFormatStartsAgain() throws Exception {
        replica.log.put(0L, "again");
        start(2, 0);

        assertThat(keys()).containsExactly("again");
    }

    @Test
    void aWriteFromBeforeARestartIsPurgedAfterTheCompactionLag() throws Exception {
        replica.log.put(0L, "old");
        start(1, 0);
        assertThat(keys()).containsExactly("old");
        assertThat(awaitsPurge()).isTrue();
        stores.stop().await();
        config = LogConfig.from(Map.of("max.compaction.lag.ms", "1"));
        start(1, 0);

        eventually(() -> assertThat(awaitsPurge()).isFalse());
    }

    private boolean awaitsPurge() {
        try (StoreSnapshot store = stores.snapshot(PARTITION)) {
            return store.get(new byte[] {0, 'w'}) != null;
        }
    }

    @Test
    void aStoreIsBuiltWhileItsReplicaCatchesUpAndIsReadyOnlyInSync() throws Exception {
        startEmptyAndOutOfSync(Map.of(2L, "a", 9L, "b"));
        awaitTwoReadsAt(10);
        assertThat(stores.ready()).isEmpty();
        assertThatThrownBy(() -> stores.snapshot(PARTITION)).isInstanceOf(SortedStoreException.class);

        replica.reads.clear();
        Semaphore changes = new Semaphore(0);
        stores.onReadinessChange(changes::release);
        follow(true);

        assertThat(keys()).containsExactly("a", "b");
        Eventually.await().until(changes::tryAcquire);
        assertThat(stores.ready()).isEqualTo(Map.of(PARTITION.topicId(), List.of(0)));
        assertThat(replica.reads).containsOnly(10L);

        follow(false);
        Eventually.await().until(() -> stores.ready().isEmpty());
    }

    @Test
    void aStoreCrossesNoGapAfterItsLogWasCopiedAgain() throws Exception {
        startEmptyAndOutOfSync(Map.of(2L, "deleted"));
        awaitTwoReadsAt(3);
        replica.hasAllDeletions = false;
        awaitTwoReadsAt(3);

        replica.log.put(9L, "b");
        replica.log.remove(2L);
        replica.hasAllDeletions = true;
        awaitTwoReadsAt(3);
        follow(true);

        assertThat(keys()).containsExactly("b");
    }

    private void startEmptyAndOutOfSync(Map<Long, String> log) {
        new RocksEngine(new RealDisk(), root, 8 << 20, 0).delete(StoreFollower.name(new Keys("keys", 1), PARTITION));
        replica.log.putAll(log);
        replica.hasAllDeletions = true;
        follow(false);
        start(1, 0);
    }

    @Test
    void aStoreSurvivesALogThatIsTruncatedAndCatchesUp() throws Exception {
        replica.log.put(1L, "next");
        replica.epoch = 1;
        follow(false);
        start(1, 0);
        awaitTwoReadsAt(1);

        replica.epoch = 0;
        awaitTwoReadsAt(2);
        follow(true);

        assertThat(keys()).containsExactly("next", "old");
    }

    @Test
    void aFollowersStoreIsReadyOnceItHasBeenWarm() throws Exception {
        AtomicBoolean isWarm = new AtomicBoolean();
        StoreEngine rocks = new RocksEngine(new RealDisk(), root, 8 << 20, 0);
        replica.log.put(0L, "old");
        follow(true);
        start(
                1,
                replacing(
                        StoreEngine.class,
                        rocks,
                        Map.of(
                                "open",
                                name -> replacing(
                                        SortedStore.class,
                                        rocks.open((String) name),
                                        Map.of("isWarm", none -> isWarm.get(), "poll", topic -> true)))));
        assertThat(keys()).containsExactly("old");
        awaitTwoReadsAt(1);
        assertThat(stores.ready()).isEmpty();

        isWarm.set(true);
        Eventually.await().until(() -> !stores.ready().isEmpty());

        isWarm.set(false);
        replica.reads.clear();
        awaitTwoReadsAt(1);
        assertThat(stores.ready()).isNotEmpty();
    }

    /** Returns an object with other results for some methods, which get their first argument. */
    private static <T> T replacing(Class<T> type, T real, Map<String, Function<Object, Object>> methods) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> methods.containsKey(method.getName())
                        ? methods.get(method.getName()).apply(arguments == null ? null : arguments[0])
                        : method.invoke(real, arguments)));
    }

    @Test
    void aStoreFarBehindItsLogIsNotReady() {
        // Each step applies one record, and the log's end stays far away.
        LongStream.range(0, 20_000).forEach(i -> replica.log.put(2 * i, "key"));
        startEmptyAndOutOfSync(Map.of());
        follow(true);

        Eventually.await().ignoreExceptions().until(() -> {
            try (StoreSnapshot store = stores.snapshot(PARTITION)) {
                return store.offset() > 10;
            }
        });
        assertThat(stores.ready()).isEmpty();
    }

    @Test
    void aFollowersStoreFirstBecomesReadyAtTheEndOfItsLog() {
        LongStream.range(0, 300).forEach(i -> replica.log.put(2 * i, "key"));
        startEmptyAndOutOfSync(Map.of());
        CompletableFuture<Long> offsetWhenReady = new CompletableFuture<>();
        stores.onReadinessChange(() -> {
            if (!offsetWhenReady.isDone()) {
                try (StoreSnapshot store = stores.snapshot(PARTITION)) {
                    offsetWhenReady.complete(store.offset());
                }
            }
        });
        follow(true);

        assertThat(offsetWhenReady).succeedsWithin(Duration.ofMinutes(2)).isEqualTo(599L);
    }

    @Test
    void aStoreThatOpensOnAFullDiskServesItsOldRows() {
        replica.log.put(1L, "next");
        start(1, Long.MAX_VALUE);

        Eventually.await().ignoreExceptions().untilAsserted(() -> {
            try (StoreSnapshot store = stores.snapshot(PARTITION)) {
                assertThat(store.offset()).isEqualTo(1);
                assertThat(store.get("old".getBytes(UTF_8))).isNotNull();
            }
        });
        assertThat(stores.ready()).isEmpty();
    }

    @Test
    void aNewLeaderOnAFullDiskLearnsThatItsStoreIsConsistent() throws Exception {
        replica.log.putAll(Map.of(4L, "c", 5L, "d"));
        follow(true);
        start(1, 0);
        assertThat(consistentFrom()).isEqualTo(Long.MAX_VALUE);
        stores.stop().await();

        place(PartitionImage.created(0, List.of(1)));
        start(1, Long.MAX_VALUE);

        assertThat(consistentFrom()).isEqualTo(6);
    }

    @Test
    void aPurgeWithoutRoomIsAProblem() {
        replica.log.put(0L, "old");
        config = LogConfig.from(Map.of("max.compaction.lag.ms", "1"));
        start(1, Long.MAX_VALUE);

        eventually(() -> assertThat(stores.problems())
                .singleElement()
                .asString()
                .contains("cannot erase", "log.dir.min.free.bytes"));
    }

    @Test
    void aStoreThatCannotWriteIsAProblem() {
        replica.log.put(1L, "next");
        start(1, Long.MAX_VALUE);

        eventually(() ->
                assertThat(stores.problems()).singleElement().asString().contains("t-0", "log.dir.min.free.bytes"));
    }

    @Test
    void theStartDeletesOnlyTheStoresOfLostReplicas() throws IOException {
        Files.createDirectory(root.resolve("notes"));
        replica.image = ClusterImage.empty("c");
        start(1, 0);

        assertThat(root.toFile().list()).containsExactly("notes");
    }
}
