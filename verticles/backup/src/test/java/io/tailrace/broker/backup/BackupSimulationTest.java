// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.broker.store.StoreKey;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.LogConfig;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The real runs, copiers and sweeps on a model of logs and a store with faults, from one seed. Controllers change and overlap, and hours pass.
 * {@code -Dtailrace.seeds=100000} runs more seeds. {@code -Dtailrace.seed=N} repeats one, or names the first of them.
 */
@Tag("slow")
final class BackupSimulationTest {

    private static final int DEFAULT_SEEDS = Boolean.getBoolean("tailrace.test.all") ? 100 : 15;
    private static final int SEEDS = TestOptions.seedCount(DEFAULT_SEEDS);
    private static final int STEPS = 60;
    private static final long MINUTE_MS = 60_000;
    private static final StoreKey KEY = new StoreKey(new byte[32]);
    private static final LogConfig COMPACTED = LogConfig.from(Map.of("cleanup.policy", "compact"));

    @Test
    void everyPointThatIsKeptIsRestoredExactlyAndNoObjectIsLeftOver() {
        long first = TestOptions.seed(0);
        long points = 0;
        for (long seed = first; seed < first + SEEDS; seed++) {
            try {
                points += new History(seed).play();
            } catch (IOException | AssertionError | RuntimeException failed) {
                throw new AssertionError("seed " + seed, failed);
            }
        }
        assertThat(points).isPositive();
    }

    @Test
    void aCompactedPartitionThatLosesItsLeaderAfterARewriteKeepsAllKeys() throws IOException {
        assertThat(new History(651).play()).isPositive();
    }

    private static final class History {

        private final Random random;
        private final long retentionMs;
        private final ModelLogs logs;
        private final FaultyStore store;
        private final BackupFolder folder;
        private final BackupRun.Dependencies around;
        private final NavigableMap<String, Map<PartitionKey, ModelLogs.Expected>> expected = new TreeMap<>();
        private final List<Long> promised = new ArrayList<>();

        /** The objects that the restore of a point has read. While they stay as they are, another restore has the same result. */
        private final Map<PointName, Map<String, byte[]>> checked = new HashMap<>();

        private long nowMs = 1_800_000_000_000L;
        private Map<PartitionKey, ModelLogs.Expected> atCut = Map.of();
        private BackupRun run;
        private BackupRun deposed;
        private long wroteMs;
        private int budget = 6;
        private int restored;

        History(long seed) {
            random = new Random(new SplittableRandom(seed).nextLong());
            retentionMs = (seed % 2 == 0 ? 20 : 150) * MINUTE_MS;
            logs = new ModelLogs(random);
            store = new FaultyStore(random, name -> expected.put(name.substring(name.lastIndexOf('/') + 1), atCut));
            folder = new BackupFolder(store, "model-00000000", KEY);
            around = new BackupRun.Dependencies(
                    ModelCluster.rules(retentionMs, Long.MAX_VALUE),
                    this::ask,
                    own -> own.isEmpty() ? LogConfig.DEFAULT : COMPACTED,
                    () -> nowMs,
                    () -> nowMs,
                    500);
            store.failAt(seed % 3 * 0.08);
            if (seed % 5 < 2) {
                logs.loseLeaders();
            }
        }

        private Map<Integer, BackupCall> ask(Map<Integer, ? extends BackupCall> calls, long timeoutMs) {
            Map<Integer, BackupCall> responses = new TreeMap<>();
            calls.forEach((node, call) -> {
                BackupCall response = new ExtentCopier(folder, logs, random, () -> random.nextInt(budget) > 0, 500)
                        .copy((BackupCall.UploadRanges) call);
                responses.put(node, random.nextInt(4 * budget) == 0 ? new BackupCall.Declined("lost") : response);
            });
            return responses;
        }

        /** Returns how many points were restored and checked. */
        int play() throws IOException {
            for (int step = 0; step < STEPS; step++) {
                IntStream.range(0, random.nextInt(6)).forEach(any -> logs.change());
                try {
                    step();
                } catch (IOException fault) {
                    assertThat(fault.getMessage()).containsAnyOf("lost", "no response");
                }
                if (random.nextInt(6) == 0) {
                    store.deliver();
                    deposed = null;
                    nowMs += random.nextLong(retentionMs * (random.nextInt(8) == 0 ? 2 : 1) / 2);
                }
                nowMs += random.nextInt(2_000);
            }
            settle();
            return restored;
        }

        private void step() throws IOException {
            if (deposed != null && random.nextBoolean()) {
                try {
                    round(deposed);
                } catch (PointWriter.FolderLostException swept) {
                    deposed = null; // its successor has deleted a base that no kept point needs
                }
            }
            if (run != null && nowMs - wroteMs <= retentionMs / 2 && random.nextInt(25) == 0) {
                deposed = run;
                run = null;
            }
            if (run == null || nowMs - wroteMs > retentionMs / 2) {
                run = null;
                run = new BackupRun(folder, folder.points(), around, random.nextLong());
                wroteMs = nowMs;
            }
            round(run);
            wroteMs = nowMs;
            if (random.nextInt(6) == 0) {
                sweep();
            }
        }

        private void round(BackupRun of) throws IOException {
            ClusterCut cut = logs.cut();
            atCut = logs.expected();
            if (of.round(cut).isEmpty()) {
                promised.add(of.catalog().lastPointMs());
                of.rewrite(cut);
            }
        }

        private void sweep() throws IOException {
            try {
                new FolderSweep(folder, retentionMs).sweep(run.catalog(), nowMs);
                assertThat(run.catalog().objects())
                        .allMatch(it -> store.objects.containsKey(folder.name() + "/data/" + it.leaf()));
            } finally {
                double faultRate = store.failAt(0);
                checkPoints();
                store.failAt(faultRate);
            }
        }

        private void checkPoints() {
            try {
                List<PointName> kept = RestorePoint.complete(PointRetention.kept(folder.points(), nowMs, retentionMs));
                List<Long> times = kept.stream().map(PointName::timeMs).toList();
                long horizonMs = nowMs - retentionMs;
                for (long timeMs : promised) {
                    // After an hour, a later point of the same minute may stand in.
                    long leewayMs = nowMs - timeMs > PointRetention.HOUR_MS ? MINUTE_MS : 0;
                    assertThat(times.stream()
                                    .anyMatch(it -> timeMs + leewayMs <= horizonMs
                                            ? it <= horizonMs
                                            : it >= timeMs && it <= timeMs + leewayMs))
                            .as("a point for %d", timeMs)
                            .isTrue();
                }
                for (PointName point : kept) {
                    if (!checked.containsKey(point) || !store.has(checked.get(point))) {
                        store.read.clear();
                        check(point);
                        checked.put(point, Map.copyOf(store.read));
                    }
                }
            } catch (IOException failed) {
                throw new AssertionError(failed);
            }
        }

        private void check(PointName point) throws IOException {
            Catalog catalog = folder.read(point);
            Map<PartitionKey, ModelLogs.Expected> wanted = expected.get(point.leaf());
            assertThat(catalog.image().topics()).hasSize(wanted.size());
            for (Map.Entry<PartitionKey, ModelLogs.Expected> log : wanted.entrySet()) {
                PartitionCopy copy =
                        catalog.copies().getOrDefault(log.getKey(), PartitionCopy.empty(log.getKey(), 0, 0));
                List<ModelLogs.Entry> found = new ArrayList<>();
                RestoredBatches.read(folder, copy, batches -> found.addAll(ModelLogs.entries(batches)));
                assertThat(catalog.lagging().containsKey(log.getKey()))
                        .isEqualTo(!log.getValue().hasLeader());
                if (!log.getValue().hasLeader()) {
                    checkLagging(log.getKey(), copy, found, catalog.lagging().get(log.getKey()));
                    continue;
                }
                assertThat(copy.start()).isEqualTo(log.getValue().start());
                if (log.getValue().isCompacted()) {
                    assertThat(newest(found)).isEqualTo(newest(log.getValue().entries()));
                } else {
                    assertThat(found).isEqualTo(log.getValue().entries());
                }
            }
            restored++;
        }

        /** At {@code sinceMs} the partition had a leader, or did not exist. The copy keeps those records, unless it restarted later. */
        private void checkLagging(PartitionKey key, PartitionCopy copy, List<ModelLogs.Entry> found, long sinceMs) {
            Map<Integer, ModelLogs.Entry> newest = newest(found);
            Predicate<ModelLogs.Expected> isKept = then -> then.entries().stream()
                    .allMatch(it -> it.offset() < copy.start()
                            || found.contains(it)
                            || (then.isCompacted()
                                    && newest.containsKey(it.key())
                                    && newest.get(it.key()).offset() > it.offset()));
            String time = HexFormat.of().toHexDigits(sinceMs, 12);
            assertThat(expected.subMap(time, time + ".").entrySet())
                    .filteredOn(it -> it.getKey().endsWith(".point"))
                    .map(it -> it.getValue().get(key))
                    .anyMatch(then ->
                            then == null || (then.hasLeader() && (copy.begunMs() > sinceMs || isKept.test(then))));
        }

        private static Map<Integer, ModelLogs.Entry> newest(List<ModelLogs.Entry> entries) {
            return entries.stream().collect(Collectors.toMap(ModelLogs.Entry::key, it -> it, (older, newer) -> newer));
        }

        /** Without faults, a retention later, the store has the objects that its points list and nothing else. */
        private void settle() throws IOException {
            store.failAt(0);
            store.deliver();
            logs.settle();
            budget = Integer.MAX_VALUE / 4;
            run = new BackupRun(folder, folder.points(), around, random.nextLong());
            for (int i = 0; i < 4; i++) {
                round(run);
            }
            nowMs += retentionMs + MINUTE_MS;
            round(run);
            sweep();
            assertThat(run.catalog().lastPointMs()).isEqualTo(nowMs);
            Set<String> needed = new TreeSet<>();
            for (PointName point : folder.points()) {
                needed.add("points/" + point.leaf());
                needed.add("bases/" + point.base().leaf());
                folder.read(point).objects().forEach(object -> needed.add("data/" + object.leaf()));
            }
            assertThat(folder.points()).hasSize(2);
            assertThat(store.objects.keySet())
                    .map(name -> name.substring(name.indexOf('/') + 1))
                    .isEqualTo(List.copyOf(needed));
        }
    }
}
