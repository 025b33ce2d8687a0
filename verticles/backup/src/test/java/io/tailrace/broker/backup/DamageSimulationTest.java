// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.Extent;
import io.tailrace.broker.backup.format.MissingRange;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Damages, deletes and replaces objects and catalogs under a running backup, restarts it, and adds a second writer. {@code
 * -Dtailrace.seeds=10000} runs more seeds. {@code -Dtailrace.seed=N} repeats one, or names the first of them.
 */
@Tag("cluster")
final class DamageSimulationTest {

    private static final int SEEDS = TestOptions.seedCount(100);
    private static final int STEPS = 60;

    private int verifiedRestores;
    private int missingRanges;
    private int secondWriters;

    @Test
    void aVerifiedPointIsRestoredExactlyAndAnyOtherNamesItsMissingRanges() {
        long first = TestOptions.seed(0);
        for (long seed = first; seed < first + SEEDS; seed++) {
            try {
                new History(seed).play();
            } catch (IOException | AssertionError | RuntimeException failed) {
                throw new AssertionError("seed " + seed, failed);
            }
        }
        if (SEEDS >= 100) {
            assertThat(List.of(verifiedRestores, missingRanges, secondWriters)).allMatch(count -> count > 10);
        }
    }

    private final class History {

        private final Random random;
        private final long retentionMs;
        private final double faultRate;
        private final boolean getsCopied;
        private final FaultyStore store;
        private final List<ModelCluster> clusters = new ArrayList<>();

        /** The writer of each catalog, and the contents of its logs then. */
        private final Map<String, ModelCluster> writers = new HashMap<>();

        private final Map<String, Map<PartitionKey, ModelLogs.Expected>> expected = new HashMap<>();
        private final Set<String> harmed = new HashSet<>();

        /** When the folder of each cluster was last changed by someone else. */
        private final Map<ModelCluster, Long> harmedMs = new HashMap<>();

        private ModelCluster acting;
        private long nowMs = 1_800_000_000_000L;

        History(long seed) {
            random = new Random(new SplittableRandom(seed).nextLong());
            retentionMs = seed % 2 == 0 ? 120_000 : 3_600_000;
            faultRate = seed % 3 == 0 ? 0.03 : 0;
            getsCopied = seed % 4 == 1 || seed % 8 == 2;
            store = new FaultyStore(random, this::onCreate);
            clusters.add(new ModelCluster(new ModelLogs(random), store, random, () -> nowMs, retentionMs));
            if (seed % 5 == 0) {
                clusters.getFirst().logs.loseLeaders();
            }
        }

        private void onCreate(String name) {
            writers.put(name, acting);
            expected.put(name, acting.atCut);
            clusters.stream()
                    .filter(it ->
                            !it.equals(acting) && name.startsWith(it.folder().name()))
                    .forEach(it -> harmedMs.put(it, nowMs + 500));
        }

        void play() throws IOException {
            for (int step = 0; step < STEPS; step++) {
                for (ModelCluster cluster : List.copyOf(clusters)) {
                    IntStream.range(0, random.nextInt(6)).forEach(any -> cluster.logs.change());
                    if (random.nextInt(15) == 0) {
                        cluster.restart();
                    }
                    store.failAt(faultRate);
                    attempt(cluster);
                    cluster.verify(random.nextInt(80));
                    store.failAt(0);
                    nowMs += 1_000;
                    if (random.nextInt(8) == 0) {
                        harm();
                    }
                    check(cluster);
                }
                if (getsCopied && step == STEPS / 3) {
                    copyDisk();
                }
            }
            settle();
        }

        private void attempt(ModelCluster cluster) {
            nowMs += ModelCluster.INTERVAL_MS;
            acting = cluster;
            cluster.attempt();
        }

        private void copyDisk() {
            ModelCluster original = clusters.getFirst();
            ModelCluster copy = new ModelCluster(original.logs.copy(), store, random, () -> nowMs, retentionMs);
            copy.metadata.putAll(original.metadata);
            clusters.add(copy);
            harmedMs.put(copy, nowMs); // it has written nothing of its folder
            if (random.nextBoolean()) {
                original.restart(); // otherwise the copy is a snapshot of a running node
            }
        }

        private void harm() {
            String kind = List.of("/data/", "/data/", "/points/", "/bases/").get(random.nextInt(4));
            List<String> names = store.objects.keySet().stream()
                    .filter(it -> it.contains(kind))
                    .toList();
            for (int i = random.nextInt(3); i >= 0 && !names.isEmpty(); i--) {
                String name = random.nextBoolean() ? names.getLast() : names.get(random.nextInt(names.size()));
                byte[] bytes = store.uploaded.get(name).clone();
                boolean wasDamaged = !isIntact(name);
                switch (random.nextInt(4)) {
                    case 0 -> store.objects.remove(name);
                    case 1 -> store.objects.put(name, Arrays.copyOf(bytes, random.nextInt(bytes.length)));
                    case 2 -> store.objects.put(name, store.uploaded.get(names.get(random.nextInt(names.size()))));
                    default -> {
                        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
                        store.objects.put(name, bytes);
                    }
                }
                // Replacing an object with itself must not heal it:
                // a sweep may have deleted objects that a damaged catalog lists.
                if (wasDamaged && isIntact(name)) {
                    store.objects.remove(name);
                }
                harmed.add(name);
            }
            clusters.forEach(it -> harmedMs.put(it, nowMs));
        }

        private boolean isIntact(String name) {
            return Arrays.equals(store.objects.get(name), store.uploaded.get(name));
        }

        private static String path(BackupFolder folder, PointName point) {
            return folder.name() + "/points/" + point.leaf();
        }

        private void check(ModelCluster cluster) throws IOException {
            BackupFolder folder = cluster.folder();
            List<PointName> points = RestorePoint.complete(folder.points());
            Optional<RestorePoint> found = folder.readNewest(points, (point, damage) -> {});
            assertThat(found.map(RestorePoint::name))
                    .as("the newest point with intact catalogs")
                    .isEqualTo(points.reversed().stream()
                            .filter(it -> isIntact(path(folder, it))
                                    && isIntact(folder.name() + "/bases/"
                                            + it.base().leaf()))
                            .findFirst());
            int missing = found.isPresent() ? restore(found.get()) : 0;
            missingRanges += missing;
            if (cluster.state.folder().equals(folder.name())
                    && cluster.state.verifiedMs() > harmedMs.getOrDefault(cluster, 0L)) {
                PointName newest = found.orElseThrow().name();
                assertThat(newest.timeMs()).isGreaterThanOrEqualTo(cluster.state.lastPointMs());
                assertThat(writers.get(path(folder, newest))).isSameAs(cluster);
                assertThat(missing).as("missing ranges of a verified point").isZero();
                verifiedRestores++;
            }
        }

        /** Checks the restore of each partition, and returns the number of missing ranges. */
        private int restore(RestorePoint point) throws IOException {
            FaultyStore undamaged = new FaultyStore(new Random(0), name -> {});
            undamaged.objects.putAll(store.uploaded);
            BackupFolder original = new BackupFolder(undamaged, point.folder().name(), ModelCluster.KEY);
            Catalog catalog = point.catalog();
            int ranges = 0;
            for (var log : expected.get(path(original, point.name())).entrySet()) {
                PartitionCopy copy =
                        catalog.copies().getOrDefault(log.getKey(), PartitionCopy.empty(log.getKey(), 0, 0));
                List<ModelLogs.Entry> whole = new ArrayList<>();
                RestoredBatches.read(original, copy, batches -> whole.addAll(ModelLogs.entries(batches)));
                if (!catalog.lagging().containsKey(log.getKey())) {
                    assertThat(visible(whole, log.getValue()))
                            .isEqualTo(visible(log.getValue().entries(), log.getValue()));
                }
                List<MissingRange> missing = new ArrayList<>();
                List<ModelLogs.Entry> saved = new ArrayList<>();
                RestoredBatches.read(
                        point.folder(),
                        copy,
                        List.of(),
                        missing::add,
                        batches -> saved.addAll(ModelLogs.entries(batches)));
                Set<Long> named = new TreeSet<>();
                missing.forEach(it -> LongStream.range(it.from(), it.to()).forEach(named::add));
                assertThat(saved)
                        .isEqualTo(whole.stream()
                                .filter(it -> !named.contains(it.offset()))
                                .toList());
                assertThat(whole.stream()
                                .map(ModelLogs.Entry::offset)
                                .filter(named::contains)
                                .toList())
                        .isEqualTo(whole.stream()
                                .map(ModelLogs.Entry::offset)
                                .filter(offset -> isInDamagedObject(point.folder(), copy, offset))
                                .toList());
                ranges += missing.size();
            }
            return ranges;
        }

        private boolean isInDamagedObject(BackupFolder folder, PartitionCopy copy, long offset) {
            Extent extent = copy.extents().stream()
                    .filter(it -> offset < it.to())
                    .findFirst()
                    .orElseThrow();
            String name = folder.name() + "/data/" + extent.object().leaf();
            assertThat(isIntact(name) || harmed.contains(name))
                    .as("the sweep has kept %s", name)
                    .isTrue();
            return !isIntact(name);
        }

        /** A copy of a compacted log may have more of its superseded records. */
        private static Object visible(List<ModelLogs.Entry> entries, ModelLogs.Expected log) {
            return log.isCompacted()
                    ? entries.stream()
                            .collect(Collectors.toMap(ModelLogs.Entry::key, it -> it, (older, newer) -> newer))
                    : entries;
        }

        /** Without further harm, every cluster reaches a verified point in a folder of its own. */
        private void settle() throws IOException {
            clusters.forEach(it -> it.logs.settle());
            for (int i = 0; i < 30; i++) {
                for (ModelCluster cluster : clusters) {
                    attempt(cluster);
                    cluster.verify(Integer.MAX_VALUE);
                }
            }
            for (ModelCluster cluster : clusters) {
                assertThat(cluster.state.verifiedMs()).isGreaterThan(harmedMs.getOrDefault(cluster, 0L));
                assertThat(cluster.state.faults()).isEmpty();
                assertThat(cluster.state.problem()).isEmpty();
                check(cluster);
            }
            assertThat(clusters).map(it -> it.folder().name()).doesNotHaveDuplicates();
            assertThat(clusters.stream()
                            .anyMatch(it -> it.settings().secondWriter().isPresent()))
                    .as("a second writer is reported")
                    .isEqualTo(getsCopied);
            secondWriters += getsCopied ? 1 : 0;
        }
    }
}
