// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.store.MapStore;
import io.tailrace.cluster.store.StoreBatch;
import io.tailrace.cluster.store.StoreReader;
import io.tailrace.cluster.store.StoreSnapshot;
import io.tailrace.log.LogConfig;
import io.tailrace.support.TestOptions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

final class RoundTest {
    private static final LogConfig TARGET = LogConfig.from(Map.of("max.message.bytes", "2000"));
    private static final List<Intent.Batch> SLOTS = List.of(new Intent.Batch(0, 7, 8, 9));
    private static final int SMALL = 1;
    private static final int LARGE = 3_000;
    private static final long NOW_MS = 1_000;

    private final MapStore store = new MapStore();
    private final Refusals refusals = new Refusals();
    private final List<String> delivered = new ArrayList<>();

    /** A scan of RocksDB visits these too, until a compaction removes them. */
    private final NavigableSet<byte[]> deletedKeys = new TreeSet<>(Arrays::compareUnsigned);

    private Predicate<String> isRefused = key -> false;
    private long visited;
    private int writes;
    private long nowMs;
    private long end;

    @Test
    void anIntentCoversNoScheduleThatItsRoundHasPassed() {
        write(LARGE, LARGE, SMALL, SMALL, LARGE, SMALL);
        refusals.update(snapshot(), TARGET, NOW_MS, nowMs);
        assertThat(refusals.passed().count()).isEqualTo(2);
        assertThat(refusals.passed().first()).contains("the key k0", "max.message.bytes");

        Round round = due(refusals, List.of());
        assertThat(keys(round)).containsExactly("k2", "k3");
        Intent saved = Intent.decode(round.intent(SLOTS).encode());
        assertThat(keys(Round.of(snapshot(), saved, 0, 1))).containsExactly("k2", "k3");
        assertThat(due(refusals, round.all()).all()).isEmpty();
    }

    @Test
    void anIntentWithoutALowerBoundHasTheFirstFormat() {
        write(SMALL, LARGE);

        assertThat(due(refusals, List.of()).intent(SLOTS).encode()).isEqualTo("1 due 1 2 0 0 0:7:8:9".getBytes(UTF_8));
    }

    /** Release 0.7.0 has stored such intents. */
    @Test
    void aStoredIntentMayCoverARefusedSchedule() {
        write(LARGE, SMALL);
        Intent stored = Intent.decode("1 due 1 2 0 0 0:7:8:9".getBytes(UTF_8));

        assertThat(keys(Round.of(snapshot(), stored, 0, 1))).containsExactly("k0");
    }

    @Test
    void passesAnyNumberOfOversizedSchedulesInSteps() {
        int count = Refusals.STEP_COUNT + 5;
        write(IntStream.rangeClosed(0, count)
                .map(i -> i < count ? LARGE : SMALL)
                .toArray());

        deliver(1);
        assertThat(refusals.passed().count()).isEqualTo(Refusals.STEP_COUNT);
        deliver(1);
        assertThat(delivered).containsExactly("k" + count);
    }

    @Test
    void passesSchedulesThatOnlyTheTargetsResponseRefusesAndTriesThemAgain() {
        write(IntStream.range(0, 200).map(i -> SMALL).toArray());
        isRefused = Set.of("k0", "k77")::contains;

        deliver(60);
        assertThat(delivered)
                .isEqualTo(IntStream.range(1, 200)
                        .filter(i -> i != 77)
                        .mapToObj(i -> "k" + i)
                        .toList());
        assertThat(refusals.passed().count()).isEqualTo(2);
        assertThat(refusals.passed().first()).isEqualTo("the key k0: planted");

        writes = 0;
        nowMs += Refusals.RETRY_MS;
        deliver(10);
        assertThat(writes).as("one retry in each period").isEqualTo(1);

        isRefused = "k0"::equals;
        nowMs += Refusals.RETRY_MS;
        deliver(10);
        assertThat(delivered).hasSize(199).endsWith("k77");
        assertThat(ScheduleStore.count(snapshot())).isEqualTo(1);
    }

    @Test
    void anErrorThatNoRecordCausesIsNotPassed() {
        write(SMALL);
        List<Waiting> batch = due(refusals, List.of()).all();

        assertThat(refusals.onRefused(batch, Errors.NOT_ENOUGH_REPLICAS, "", 0)).isFalse();
        assertThat(refusals.onRefused(batch, Errors.INVALID_TIMESTAMP, "", 0)).isFalse();
    }

    @Test
    void scansBehindARefusedScheduleDoNotGrowWithTheDeliveredOnes() {
        write(LARGE);
        long[] costs = new long[100];
        for (int i = 0; i < costs.length; i++) {
            visited = 0;
            write(SMALL, SMALL);
            nowMs += Refusals.SEARCH_PAUSE_MS;
            deliver(2);
            assertThat(ScheduleStore.nextDueMs(snapshot(), refusals.passed())).isEqualTo(Long.MAX_VALUE);
            costs[i] = visited;
        }

        assertThat(delivered).hasSize(200);
        assertThat(costs[99]).isEqualTo(costs[5]);
    }

    @Test
    void deliversWhatTheTargetAcceptsWhereverItIsWrittenAmongTheRefused() {
        Random random = new Random(TestOptions.seed());
        Map<String, Boolean> isLarge = new HashMap<>();
        for (int step = 0; step < 1_000; step++) {
            String key = "k" + random.nextInt(12);
            int bytes = random.nextInt(3) == 0 ? LARGE : SMALL;
            boolean cancels = random.nextInt(4) == 0;
            apply(List.of(cancels ? tombstone(key) : schedule(key, random.nextInt(50), bytes)));
            isLarge.compute(key, (same, old) -> cancels ? null : bytes == LARGE);
            deliver(random.nextInt(2));
            if (random.nextInt(5) == 0) {
                nowMs += Refusals.SEARCH_PAUSE_MS;
                deliver(25);
                isLarge.values().removeIf(it -> !it);
                assertThat(ScheduleStore.count(snapshot())).isEqualTo(isLarge.size());
                assertThat(refusals.passed().count()).isEqualTo(isLarge.size());
            }
        }
    }

    /** Plays rounds as a leader does. */
    private void deliver(int rounds) {
        for (int i = 0; i < rounds; i++) {
            refusals.update(snapshot(), TARGET, NOW_MS, nowMs);
            Round round = due(refusals, List.of());
            if (round.all().isEmpty()) {
                continue;
            }
            apply(List.of(new SimpleRecord(
                    Intent.KEY.getBytes(UTF_8), round.intent(SLOTS).encode())));
            writes++;
            if (keys(round).stream().anyMatch(isRefused)) {
                assertThat(refusals.onRefused(round.all(), Errors.INVALID_RECORD, "planted", nowMs))
                        .isTrue();
            } else {
                delivered.addAll(keys(round));
                apply(keys(round).stream().map(RoundTest::tombstone).toList());
            }
        }
    }

    private Round due(Refusals refused, List<Waiting> done) {
        return Round.ofDue(
                snapshot(), new Round.Route(0, 1, "due", 1), done, refused, LogConfig.DEFAULT, TARGET, NOW_MS);
    }

    private static List<String> keys(Round round) {
        return round.all().stream().map(it -> Utils.utf8(it.key())).toList();
    }

    private void write(int... valueBytes) {
        apply(IntStream.range(0, valueBytes.length)
                .mapToObj(i -> schedule("k" + (end + i), 0, valueBytes[i]))
                .toList());
    }

    private static SimpleRecord schedule(String key, long dueMs, int valueBytes) {
        Header[] now = {new RecordHeader("deliver-after", new byte[] {'0'})};
        return new SimpleRecord(dueMs, key.getBytes(UTF_8), new byte[valueBytes], now);
    }

    private static SimpleRecord tombstone(String key) {
        return new SimpleRecord(key.getBytes(UTF_8), null);
    }

    private void apply(List<SimpleRecord> records) {
        TopicImage topic = new TopicImage("timers", Uuid.ONE_UUID, List.of(), Map.of());
        MemoryRecords log = MemoryRecords.withRecords(end, Compression.NONE, records.toArray(SimpleRecord[]::new));
        StoreBatch batch = new StoreBatch(snapshot());
        new ScheduleStore().apply(topic, Utils.toList(log.records()), batch);
        batch.forEach((key, value) -> {}, deletedKeys::add);
        store.write(batch);
        end += records.size();
    }

    private StoreSnapshot snapshot() {
        StoreSnapshot stored = store.snapshot();
        return new StoreSnapshot() {
            @Override
            public long offset() {
                return end;
            }

            @Override
            public byte[] get(byte[] key) {
                return stored.get(key);
            }

            @Override
            public StoreReader.Cursor scan(byte[] from, byte[] until, boolean isDescending) {
                visited += deletedKeys.subSet(from, until).size();
                return stored.scan(from, until, isDescending);
            }

            @Override
            public void close() {}
        };
    }
}
