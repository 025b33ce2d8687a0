// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.log.Batches;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.zip.GZIPInputStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class KeyIndexTest {

    private static final Path DIRECTORY = Path.of("/data/keys");
    private static final KeyIndex.Config TINY = new KeyIndex.Config(20_000, 1, 1 << 20, 0);
    private static final String LONG = "x".repeat(200);

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(UTF_8));
    }

    private static KeyQuery newest(String key, long until, int limit) {
        return new KeyQuery(Set.of(bytes(key)), Set.of(), 0, until, true, limit);
    }

    static LongStream seeds() {
        return TestOptions.seeds(0, 12);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("cluster")
    void agreesWithAScanAfterCompactionRetentionTruncationAndCrashes(long seed) {
        History history = new History(new Random(seed));
        for (int step = 0; step < 120; step++) {
            history.step();
        }
        assertThat(history.answered).isGreaterThan(200);
    }

    /** A log as a map from offset to key, and an index that follows it. */
    private static final class History {
        private final Random random;
        private final NavigableMap<Long, String> log = new TreeMap<>();
        private SimDisk disk = new SimDisk();
        private KeyIndex index = new KeyIndex(disk, DIRECTORY, TINY, new OpenRuns(3));
        private long start;
        private long end;
        private int answered;

        History(Random random) {
            this.random = random;
        }

        private String key() {
            return switch (random.nextInt(8)) {
                case 0 -> "hot";
                case 1 -> LONG + random.nextInt(20);
                case 2 -> "hot".substring(0, random.nextInt(3));
                case 3 -> "\u00ff\uffff" + random.nextInt(3);
                default -> "room" + random.nextInt(30) + "/" + random.nextInt(100);
            };
        }

        void step() {
            switch (random.nextInt(24)) {
                case 0 -> {
                    Set<String> seen = new HashSet<>();
                    log.descendingMap().values().removeIf(key -> !seen.add(key));
                }
                case 1 -> {
                    start = random.nextLong(start, (start + end) / 2 + 1);
                    log.headMap(start).clear();
                }
                case 2 -> {
                    end = random.nextLong((start + end) / 2, end + 1);
                    log.tailMap(end).clear();
                    index.reset(start);
                }
                case 3, 4 -> {
                    disk = disk.afterCrash(random);
                    index = new KeyIndex(disk, DIRECTORY, TINY, new OpenRuns(3));
                }
                case 5 ->
                    disk.list(DIRECTORY).stream()
                            .map(DIRECTORY::resolve)
                            .findAny()
                            .ifPresent(file -> disk.flipBit(file, random.nextLong(disk.size(file) * 8)));
                default -> {
                    for (int i = random.nextInt(600); i > 0; i--) {
                        log.put(end, key());
                        end += random.nextInt(20) == 0 ? 2 : 1; // a transaction marker takes an offset
                    }
                }
            }
            try {
                catchUp();
                for (int i = 0; i < 4 && start < end; i++) {
                    compare();
                }
            } catch (StorageException damaged) {
                assertThat(damaged.kind()).isEqualTo(StorageException.Kind.CORRUPT);
                index.reset(start);
            }
        }

        private void catchUp() {
            index.retainFrom(start);
            ByteBuffer buffer = ByteBuffer.allocate(1 << 16);
            while (log.ceilingKey(index.endOffset()) != null) {
                // Reads return whole batches, so the first one can begin before the index's end.
                long base = Math.max(start, index.endOffset() - random.nextInt(3));
                MemoryRecordsBuilder batch = MemoryRecords.builder(
                        buffer.clear(),
                        random.nextInt(4) == 0 ? Compression.gzip().build() : Compression.NONE,
                        TimestampType.CREATE_TIME,
                        base);
                log.tailMap(base).entrySet().stream()
                        .limit(100)
                        .forEach(it -> batch.appendWithOffset(it.getKey(), Batches.record(0, it.getValue(), null)));
                index.add(batch.build().buffer());
                while (index.isFull()) {
                    index.merge(true);
                }
            }
            // Merges often stay unfinished, so that look-ups, crashes and retention meet them.
            for (int steps = random.nextInt(1 << random.nextInt(10)); steps > 0; steps--) {
                index.merge(false);
            }
        }

        /** Pages through a random query, and tests the candidates against the log as a reader does. */
        private void compare() {
            Set<String> keys = new HashSet<>(List.of(key(), key()));
            String prefix = random.nextBoolean() ? "absent" : key();
            Predicate<String> matches = key -> key != null && (keys.contains(key) || key.startsWith(prefix));
            long from = random.nextLong(start, end);
            long until = random.nextLong(from, end) + 1;
            List<Long> expected = log.subMap(from, until).entrySet().stream()
                    .filter(it -> matches.test(it.getValue()))
                    .map(Map.Entry::getKey)
                    .toList();
            boolean newestFirst = random.nextBoolean();
            Set<ByteBuffer> wanted = keys.stream().map(KeyIndexTest::bytes).collect(Collectors.toSet());
            List<Long> found = new ArrayList<>();
            while (from < until) {
                KeyQuery query =
                        new KeyQuery(wanted, Set.of(bytes(prefix)), from, until, newestFirst, 1 + random.nextInt(400));
                Optional<KeyHits> indexed = index.find(query, end);
                KeyHits hits = indexed.orElseGet(() -> new KeyHits(
                        query.from(),
                        query.until(),
                        List.copyOf(log.subMap(query.from(), query.until()).keySet())));
                answered += indexed.isPresent() ? 1 : 0;
                assertThat(newestFirst ? hits.until() : hits.from()).isEqualTo(newestFirst ? until : from);
                hits.offsets().stream()
                        .filter(offset -> matches.test(log.get(offset)))
                        .forEach(found::add);
                from = newestFirst ? from : hits.until();
                until = newestFirst ? hits.from() : until;
            }
            assertThat(found.stream().sorted().toList()).isEqualTo(expected);
        }
    }

    /** Adds records of random users until the index has this end offset. Merges run as they do behind a slow producer. */
    private static void fill(KeyIndex index, long endOffset, int users, Random random) {
        while (index.endOffset() < endOffset) {
            addUsers(index, users, random);
            mergeAll(index);
        }
    }

    private static void addUsers(KeyIndex index, int users, Random random) {
        SimpleRecord[] batch = new SimpleRecord[500];
        Arrays.setAll(batch, i -> Batches.record(0, "user-" + random.nextInt(users), ""));
        index.add(Batches.at(index.endOffset(), 0, batch));
    }

    private static void addOldRecords(KeyIndex index) {
        SimpleRecord old = Batches.record(0, "user-5-old", "");
        index.add(Batches.at(0, 0, old, old, old));
    }

    private static void mergeAll(KeyIndex index) {
        while (index.needsMerge(false)) {
            assertThat(index.merge(false)).isTrue();
        }
    }

    /** Returns the reads of a look-up that finds inner nodes in the cache, but no leaf. */
    private static long readsFor(String key, List<Long> expected, KeyIndex index, SimDisk disk) {
        long end = index.endOffset();
        index.find(newest(key, end, 50), 0);
        index.find(newest("a", end, 50), 0);
        long before = disk.reads();
        assertThat(index.find(newest(key, end, 50), 0)).contains(new KeyHits(0, end, expected));
        return disk.reads() - before;
    }

    /** The buffer is a fiftieth of a node's, so the sizes stand for partitions of 0.25 to 12 million records. */
    @Test
    void aLookUpReadsThreeBlocksHoweverManyRecordsOtherKeysHave() {
        SimDisk disk = new SimDisk();
        KeyIndex index = new KeyIndex(disk, DIRECTORY, new KeyIndex.Config(40_000, 32, 1 << 20, 0), new OpenRuns(8));
        Random random = new Random(1);
        addOldRecords(index);
        for (int size = 5_000; size <= 245_000; size *= 7) {
            fill(index, size, 25_000, random);

            assertThat(disk.list(DIRECTORY)).hasSize(3);
            assertThat(readsFor("user-5-old", List.of(0L, 1L, 2L), index, disk)).isBetween(1L, 3L);
            assertThat(readsFor("user-5-absent", List.of(), index, disk)).isBetween(1L, 3L);
        }
        assertThat(disk.usedBytes()).as("5 %% of records of 200 bytes").isLessThanOrEqualTo(245_000 * 10L);
        assertThat(disk.writtenBytes()).isLessThan(25 * disk.usedBytes());
    }

    @Test
    void aLongMergeStopsNeitherLookUpsNorNewRecords() {
        SimDisk disk = new SimDisk();
        KeyIndex index = new KeyIndex(disk, DIRECTORY, TINY, new OpenRuns(64));
        Random random = new Random(1);
        addOldRecords(index);
        while (!index.isFull()) {
            addUsers(index, 10_000, random);
        }
        long endWhenFull = index.endOffset();
        addUsers(index, 10_000, random);
        assertThat(index.endOffset()).isEqualTo(endWhenFull);

        int addedDuringMerges = 0;
        for (int step = 0; index.needsMerge(false); step++) {
            long written = disk.writtenBytes();
            index.merge(false);
            assertThat(disk.writtenBytes() - written)
                    .as("one block and a trailer")
                    .isLessThan(2 * Block.BYTES);
            if (step % 200 == 0 && addedDuringMerges < 40 && !index.isFull()) {
                addUsers(index, 10_000, random);
                addedDuringMerges++;
            }
            if (step % 20 == 0) {
                assertThat(readsFor("user-5-old", List.of(0L, 1L, 2L), index, disk))
                        .isLessThanOrEqualTo(MergePolicy.MAX_RUNS);
            }
        }
        assertThat(addedDuringMerges).isPositive();
        assertThat(disk.list(DIRECTORY)).hasSize(3);
    }

    @Test
    void retentionFreesSpaceWithinTheOldestRun() {
        SimDisk disk = new SimDisk();
        KeyIndex index = new KeyIndex(disk, DIRECTORY, TINY, new OpenRuns(64));
        fill(index, 40_000, 1_000_000, new Random(1));
        long oldestUntil = disk.list(DIRECTORY).stream()
                .flatMap(name -> Run.load(disk, DIRECTORY, name).stream())
                .mapToLong(Run::until)
                .min()
                .orElseThrow();
        long before = disk.usedBytes();
        long logBytesBefore = index.logBytes();

        assertThat(index.retainFrom(oldestUntil - 1)).isTrue();
        mergeAll(index);

        assertThat(index.startOffset()).isEqualTo(oldestUntil - 1);
        assertThat(disk.usedBytes()).isLessThan(before * 2 / 3);
        assertThat(index.logBytes()).isLessThan(logBytesBefore * 2 / 3);
    }

    @Test
    void mergesWaitForDiskSpace() {
        SimDisk disk = new SimDisk();
        KeyIndex index = new KeyIndex(disk, DIRECTORY, TINY, new OpenRuns(64));
        Random random = new Random(1);
        addOldRecords(index);
        while (!index.isFull()) {
            addUsers(index, 10_000, random);
        }
        disk.capacityBytes(disk.usedBytes() + Block.BYTES);

        assertThatThrownBy(() -> index.merge(false))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.NO_SPACE));
        readsFor("user-5-old", List.of(0L, 1L, 2L), index, disk);

        disk.capacityBytes(Long.MAX_VALUE);
        mergeAll(index);
        assertThat(disk.list(DIRECTORY)).hasSize(3);
    }

    /** Earlier releases did not limit the number of files. */
    @Test
    void keepsTheOldestOfTooManyFilesAndIndexesTheRestAgain() {
        SimDisk disk = new SimDisk();
        RunChain unlimited = new RunChain(disk, DIRECTORY, TINY, new OpenRuns(1));
        for (long offset = 0; offset < 40; offset++) {
            RecentKeys keys = new RecentKeys();
            keys.add(bytes("key"), 0, 3, offset);
            unlimited.append(keys.entries(), offset, offset + 1, 0, 100);
        }

        KeyIndex index = new KeyIndex(disk, DIRECTORY, TINY, new OpenRuns(64));
        mergeAll(index);

        assertThat(disk.list(DIRECTORY)).hasSize(3);
        assertThat(index.endOffset()).isEqualTo(16);
        assertThat(index.find(newest("key", 16, 50), 0))
                .contains(new KeyHits(0, 16, LongStream.range(0, 16).boxed().toList()));
    }

    /** The sample has 2,000 records, whose keys are user-0 to user-999, twice. */
    @Test
    void readsAndMergesAFileOfVersion1() throws IOException {
        SimDisk disk = new SimDisk();
        disk.createDirectories(DIRECTORY);
        try (InputStream sample = new GZIPInputStream(KeyIndexTest.class.getResourceAsStream("/key-index-v1.keys.gz"));
                DiskFile file = disk.open(DIRECTORY.resolve("0-2000.keys"), Disk.OpenMode.CREATE)) {
            file.write(ByteBuffer.wrap(sample.readAllBytes()), 0);
        }
        KeyIndex index = new KeyIndex(disk, DIRECTORY, TINY, new OpenRuns(64));
        for (int round = 0; round < 2; round++) {
            for (long user = 0; user < 1000; user++) {
                assertThat(index.find(newest("user-" + user, 2000, 5), 0))
                        .contains(new KeyHits(0, 2000, List.of(user, user + 1000)));
            }
            SimpleRecord[] others = new SimpleRecord[20_000];
            Arrays.setAll(others, i -> Batches.record(0, "other-" + i, ""));
            ByteBuffer batch = Batches.at(index.endOffset(), 0, others);
            for (long end = index.endOffset() + others.length; index.endOffset() < end; mergeAll(index)) {
                index.add(batch.duplicate());
            }
            assertThat(disk.list(DIRECTORY)).doesNotContain("0-2000.keys");
        }
    }

    @Test
    void keepsNoMoreFilesOpenThanAllowedAndNoneAtTheEnd() {
        SimDisk disk = new SimDisk();
        KeyIndex index = new KeyIndex(disk, DIRECTORY, TINY, new OpenRuns(2));
        for (int offset = 0; offset < 3; offset++) {
            index.add(Batches.at(offset, 0, Batches.record(0, "key", "")));
            index.flush();
        }
        List<Path> files = disk.list(DIRECTORY).stream().map(DIRECTORY::resolve).toList();

        assertThat(index.find(newest("key", 3, 5), 0)).contains(new KeyHits(0, 3, List.of(0L, 1L, 2L)));
        assertThat(files).hasSize(3).filteredOn(disk::isShared).hasSize(2);
        index.closeFiles();
        assertThat(files).noneMatch(disk::isShared);
    }

    @Test
    void aPrefixOfMostKeysIsLeftToAScan() {
        KeyIndex index =
                new KeyIndex(new SimDisk(), DIRECTORY, new KeyIndex.Config(64 << 20, 32, 1 << 20, 0), new OpenRuns(64));
        SimpleRecord[] batch = new SimpleRecord[50_000];
        Arrays.setAll(batch, i -> Batches.record(0, "user-" + i, ""));
        index.add(Batches.at(0, 0, batch));
        index.flush();

        assertThat(index.find(new KeyQuery(Set.of(), Set.of(bytes("user-")), 0, 50_000, true, 5), 0))
                .isEmpty();
        assertThat(index.find(new KeyQuery(Set.of(), Set.of(bytes("user-4999")), 0, 50_000, true, 2), 0))
                .contains(new KeyHits(49_998, 50_000, List.of(49_998L, 49_999L)));
    }

    @Test
    void aFullDiskStopsTheIndexAndKeepsItsMemoryBounded() {
        SimDisk disk = new SimDisk();
        KeyIndex index =
                new KeyIndex(disk, DIRECTORY, new KeyIndex.Config(1000, 1, 1 << 20, Long.MAX_VALUE), new OpenRuns(64));
        disk.capacityBytes(1 << 20);
        SimpleRecord[] batch = new SimpleRecord[100];
        Arrays.setAll(batch, i -> Batches.record(0, "user-" + i, ""));
        for (int attempt = 0; attempt < 3; attempt++) {
            assertThatThrownBy(() -> index.add(Batches.at(0, 0, batch))).isInstanceOf(StorageException.class);
        }

        assertThat(index.heapBytes()).isLessThan(1200);
        assertThat(index.find(newest("user-99", 100, 1), 0)).isEmpty();
        assertThat(index.find(newest("user-1", index.endOffset(), 1), 0)
                        .orElseThrow()
                        .offsets())
                .containsExactly(1L);
    }
}
