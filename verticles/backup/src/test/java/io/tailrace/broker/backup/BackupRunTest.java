// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.StoreKey;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.log.LogConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A run handles a misconfigured store and partitions without a leader, and limits the growth of its catalog. */
final class BackupRunTest {

    private static final long START_MS = 1_800_000_000_000L;

    private final Random random = new Random(1);
    private final ModelLogs logs = new ModelLogs(random);
    private final FaultyStore store = new FaultyStore(random, name -> {});
    private final BackupFolder folder = folder(store);
    private long wallMs = START_MS;
    private long steadyMs;

    @BeforeEach
    void fillLogs() {
        logs.settle();
        IntStream.range(0, 30).forEach(any -> logs.change());
    }

    private static BackupFolder folder(ObjectStore store) {
        return new BackupFolder(store, "model-00000000", new StoreKey(new byte[32]));
    }

    private BackupRun run(BackupFolder ofLeaders) throws IOException {
        return run(ofLeaders, Long.MAX_VALUE);
    }

    private BackupRun run(BackupFolder ofLeaders, long partitionWaitMs) throws IOException {
        BackupNodes nodes = (calls, timeoutMs) -> calls.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, call -> new ExtentCopier(ofLeaders, logs, random, () -> true, 1 << 20)
                                .copy((BackupCall.UploadRanges) call.getValue())));
        return new BackupRun(
                folder,
                folder.points(),
                new BackupRun.Dependencies(
                        ModelCluster.rules(Long.MAX_VALUE / 2, partitionWaitMs),
                        nodes,
                        own -> LogConfig.DEFAULT,
                        () -> wallMs,
                        () -> steadyMs,
                        0),
                1);
    }

    @Test
    void aStepOfTheWallClockDoesNotChangeTheWaitForPartitions() throws IOException {
        BackupRun run = run(folder, 60_000);
        assertThat(run.round(logs.cut())).isEmpty();

        wallMs = START_MS + 3_600_000;
        assertThat(run.acceptsPartial()).isFalse();

        wallMs = START_MS - 3_600_000;
        steadyMs += 60_000;
        assertThat(run.acceptsPartial()).isTrue();
    }

    @Test
    void makesNoPointIfLeadersWriteToAnotherPlace() throws IOException {
        BackupRun run = run(folder(new FaultyStore(random, name -> {})));

        assertThatThrownBy(() -> run.round(logs.cut())).hasMessageContaining("all nodes must share one backup.to");
        assertThat(folder.points()).isEmpty();
    }

    @Test
    void makesPointsWithoutALeaderButNotTheFirstAndSaysSinceWhen() throws IOException {
        BackupRun run = run(folder);
        logs.setLeader("a", false);
        assertThat(run.round(logs.cut())).contains("a-0 has no leader");
        logs.setLeader("a", true);
        assertThat(run.round(logs.cut())).isEmpty();
        long wholeMs = run.catalog().lastPointMs();

        logs.setLeader("a", false);
        assertThat(run.round(logs.cut())).isEmpty();
        BackupRun successor = run(folder);
        assertThat(successor.round(logs.cut())).isEmpty();

        assertThat(successor.catalog().laggingSinceMs())
                .isEqualTo(wholeMs)
                .isLessThan(successor.catalog().lastPointMs());
        assertThat(successor.catalog().lag()).contains("a-0 had no leader");
        logs.setLeader("a", true);
        assertThat(successor.round(logs.cut())).isEmpty();
        assertThat(successor.catalog().lag()).isEmpty();
    }

    @Test
    void aCutWithoutALeaderIsPartialOnlyIfTransactionsWereUsed() throws IOException {
        assertThat(cutWithoutALeader(0, false).isPartial()).isFalse();
        assertThatThrownBy(() -> cutWithoutALeader(1, false)).hasMessage("lost-0 has no leader");
        ClusterCut cut = cutWithoutALeader(1, true);
        assertThat(cut.isPartial()).isTrue();
        assertThat(cut.leftOut().values()).containsExactly("lost-0 has no leader");
        assertThat(cut.bounds()).containsKey(logs.key("a"));
    }

    /** @param end of every log, that of the transaction coordinator included */
    private ClusterCut cutWithoutALeader(long end, boolean acceptsPartial) throws IOException {
        PartitionImage led = PartitionImage.created(0, List.of(1));
        List<Integer> none = List.of();
        PartitionImage lost =
                new PartitionImage(0, List.of(2), List.of(2), none, none, none, none, PartitionImage.NO_LEADER, 0, 0);
        ClusterImage image = ImageBuilder.apply(
                logs.cut().image(),
                List.of(
                        new MetadataRecord.TopicCreated(
                                Topic.TRANSACTION_STATE_TOPIC_NAME, new Uuid(7, 1), List.of(led), Map.of()),
                        new MetadataRecord.TopicCreated("lost", new Uuid(7, 2), List.of(lost), Map.of())));
        BackupNodes nodes = (calls, timeoutMs) -> calls.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey,
                        call -> call.getValue() instanceof BackupCall.FindOffsets find
                                ? new BackupCall.FoundOffsets(
                                        find.parts().stream().map(any -> end).toList())
                                : new BackupCall.Confirmed()));
        return new ClusterCutter(() -> image, nodes, 1, acceptsPartial).cut();
    }

    @Test
    void mergesTheSmallExtentsOfManyPoints() throws IOException {
        BackupRun run = run(folder);
        for (int round = 0; round < 300; round++) {
            logs.appendToAll();
            ClusterCut cut = logs.cut();
            assertThat(run.round(cut)).isEmpty();
            run.rewrite(cut);
        }

        PartitionCopy copy = folder.read(folder.points().getLast()).copies().entrySet().stream()
                .filter(it -> it.getKey().topic().equals("a"))
                .findFirst()
                .orElseThrow()
                .getValue();
        List<ModelLogs.Entry> restored = new ArrayList<>();
        RestoredBatches.read(folder, copy, batches -> restored.addAll(ModelLogs.entries(batches)));
        assertThat(copy.extents()).hasSizeLessThan(32).anyMatch(it -> it.level() == 2);
        assertThat(restored)
                .isEqualTo(logs.expected()
                        .get(new PartitionKey(copy.topicId(), "a", 0))
                        .entries());
    }

    @Test
    void keepsThePointBeforeADeletionWhenItsNeighboursAreThinnedOut() {
        List<PointName> all = IntStream.range(0, 5)
                .mapToObj(i -> new PointName(new ObjectId(START_MS + i, 1), START_MS, i != 2, i == 2))
                .toList();

        List<PointName> kept = PointRetention.kept(all, START_MS + 2 * PointRetention.HOUR_MS, Long.MAX_VALUE);

        assertThat(RestorePoint.lastOfEachTopic(kept)).containsExactly(all.get(1), all.get(4));
        assertThat(kept).doesNotContain(all.get(0), all.get(3));
    }
}
