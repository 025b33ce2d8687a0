// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerFencingChanged;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerLeaving;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerRegistered;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionChanged;
import io.tailrace.cluster.metadata.MetadataRecord.TopicCreated;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.protocol.health.ClusterEvent;
import io.tailrace.protocol.health.EventHistory;
import io.tailrace.protocol.health.FenceReason;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.health.ProblemCode;
import io.tailrace.protocol.health.Severity;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class MetadataEventsTest {

    private static final Uuid ORDERS = new Uuid(1, 1);
    private static final int PARTITIONS = 10_000;

    private final List<ClusterEvent> events = new ArrayList<>();
    private ClusterImage image = firstImage();
    private final MetadataEvents changes = witness(1, events);
    private long nowMs = 1_000;

    private MetadataEvents witness(int node, List<ClusterEvent> sink) {
        return new MetadataEvents(node, image, silent -> "its process has ended", sink::add);
    }

    private static ClusterImage firstImage() {
        List<MetadataRecord> records = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            records.add(new BrokerRegistered(node, node, new Uuid(0, node), List.of(), Optional.empty(), false));
        }
        List<PartitionImage> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(index -> PartitionImage.created(index, List.of(3, 1, 2)))
                .toList();
        records.add(new TopicCreated("orders", ORDERS, partitions, Map.of()));
        return ImageBuilder.apply(ClusterImage.empty("a"), records).withController(3);
    }

    private void apply(MetadataRecord record) {
        image = ImageBuilder.apply(image, List.of(record));
        nowMs++;
        changes.apply(image, 2, nowMs, nowMs);
        changes.tick(nowMs);
    }

    private void changeAll(UnaryOperator<PartitionImage> change) {
        for (PartitionImage partition : image.topics().get("orders").partitions()) {
            apply(new PartitionChanged(ORDERS, change.apply(partition).after(partition)));
        }
    }

    private void failOver() {
        image = image.withController(1);
        apply(new BrokerFencingChanged(3, 3, true));
        changeAll(it -> it.withLeader(1 + it.index() % 2).withIsr(List.of(1, 2)));
        settle();
    }

    private void settle() {
        nowMs += 2_000;
        assertThat(changes.tick(nowMs)).isFalse();
    }

    @Test
    void aFailoverOfTenThousandPartitionsMakesAFewEvents() {
        failOver();
        apply(new BrokerRegistered(3, 9, new Uuid(9, 3), List.of(), Optional.empty(), true));
        apply(new BrokerFencingChanged(3, 9, false));
        changeAll(it -> it.withIsr(List.of(1, 2, 3)));
        settle();

        assertThat(events)
                .extracting(ClusterEvent::message)
                .containsExactly(
                        "node 1 is the controller",
                        "node 3 is fenced, because its process has ended",
                        "node 3 no longer leads 10000 partitions of orders, because it is fenced; new leaders: node 1 for 5000, node 2 for 5000",
                        "node 3 has left the in-sync replicas of 10000 partitions of orders, because it is fenced",
                        "node 3 has started",
                        "node 3 is active",
                        "node 3 has joined the in-sync replicas of 10000 partitions of orders");
    }

    @Test
    void theLateCopiesOfANodeThatWasCutOffAreMergedAway() {
        List<ClusterEvent> late = new ArrayList<>();
        MetadataEvents cutOff = witness(2, late);
        failOver();
        cutOff.apply(image, 2, nowMs + 60_000, nowMs);
        cutOff.flush();

        assertThat(late).hasSameSizeAs(events);
        late.addAll(events);
        assertThat(EventHistory.merge(late, List.of(), 100).events()).isEqualTo(events);
    }

    @Test
    void aNewNodeStartsBeforeItJoinsAndBecomesActive() {
        long registeredMs = nowMs;
        apply(new BrokerRegistered(4, 9, new Uuid(9, 4), List.of(), Optional.empty(), true));
        apply(new BrokerFencingChanged(4, 9, false));
        witness(4, events).started(2, List.of(), registeredMs, nowMs);

        assertThat(EventHistory.merge(events, List.of(), 100).events())
                .filteredOn(it -> it.node() == 4)
                .extracting(ClusterEvent::type)
                .containsExactly("node-started", "node-joined", "node-active");
    }

    @Test
    void aLeaderThatMayLackRecordsMakesACriticalEvent() {
        PartitionImage alone = PartitionImage.created(0, List.of(3, 2)).withIsr(List.of(3));
        PartitionImage inDoubt = alone.withElr(List.of(), List.of(3));
        PartitionImage replaced = alone.withIsr(List.of(2)).withLeader(2);

        assertThat(criticalEvents(inDoubt, replaced))
                .containsExactly("unclean-election: 1 partition of orders may have lost acknowledged records,"
                        + " because no complete replica could lead; new leaders: node 2 for 1");
        assertThat(criticalEvents(inDoubt, alone.withUnclean(true))).hasSize(1);
        assertThat(criticalEvents(alone.withUnclean(true), replaced.withUnclean(true)))
                .hasSize(1);
        assertThat(criticalEvents(inDoubt, alone.withIsr(List.of(3, 2)))).isEmpty();
        assertThat(criticalEvents(alone, replaced)).isEmpty();
    }

    private List<String> criticalEvents(PartitionImage before, PartitionImage after) {
        for (PartitionImage partition : List.of(before, after)) {
            events.clear();
            apply(new PartitionChanged(ORDERS, partition));
            settle();
        }
        return events.stream()
                .filter(it -> it.severity() == Severity.CRITICAL)
                .map(it -> it.type() + ": " + it.message())
                .toList();
    }

    @Test
    void aCleanStopIsNoFailure() {
        apply(new BrokerLeaving(3, 3));
        apply(new BrokerFencingChanged(3, 3, true));
        assertThat(events).extracting(ClusterEvent::type).containsExactly("node-stopping", "node-stopped");
        assertThat(problems()).extracting(Problem::key).containsExactly("node-stopped@3");
    }

    private void restartCleanly() {
        apply(new BrokerLeaving(3, 3));
        apply(new BrokerFencingChanged(3, 3, true));
        apply(new BrokerRegistered(3, 9, new Uuid(9, 3), List.of(), Optional.empty(), true));
    }

    @Test
    void aStartAfterACleanStopIsNoFailureUnlessItHangs() {
        restartCleanly();
        assertThat(problems()).extracting(Problem::key).containsExactly("node-stopped@3");
        nowMs += 30_000;
        assertThat(problems()).extracting(Problem::key).containsExactly("node-down@3");
    }

    @Test
    void aNodeThatFailsJustAfterItsRestartIsDownUntilItIsActive() {
        restartCleanly();
        apply(new BrokerFencingChanged(3, 9, false));
        apply(new BrokerFencingChanged(3, 9, true));
        assertThat(problems()).extracting(Problem::key).containsExactly("node-down@3");
        apply(new BrokerRegistered(3, 12, new Uuid(12, 3), List.of(), Optional.empty(), true));
        assertThat(problems()).extracting(Problem::key).containsExactly("node-down@3");
    }

    @Test
    void aProblemThatOutlastsTheRestartOfItsWitnessBeginsOnce() {
        List<Problem> found = List.of(ProblemCode.UNDER_REPLICATED.inCluster(""));
        new ProblemTracker(1, events::add).update(found, 10, 1_000);
        ProblemTracker restarted = new ProblemTracker(1, events::add);
        restarted.update(found, 20, 2_000);
        restarted.update(List.of(), 30, 3_000);
        new ProblemTracker(1, events::add).update(found, 40, 4_000);

        assertThat(EventHistory.merge(events, List.of(), 100).events())
                .extracting(it -> it.timeMs() + " " + it.type())
                .containsExactly("1000 problem-began", "3000 problem-ended", "4000 problem-began");
    }

    @Test
    void settingsAppearWithoutTheirValuesAndWithoutTheClustersOwnState() {
        apply(new ConfigChanged(ConfigTarget.broker(2), Map.of("ssl.key.password", "hunter2"), List.of()));
        apply(new ConfigChanged(ConfigTarget.brokerDefaults(), Map.of("backup.run.a", "1"), List.of()));
        apply(new ConfigChanged(ImportState.SETTINGS, Map.of("note", "1"), List.of()));
        apply(new ConfigChanged(ConfigTarget.group("a\nb"), Map.of("x", "1"), List.of()));
        settle();
        assertThat(events)
                .extracting(ClusterEvent::message)
                .containsExactly("changed 2 settings: ssl.key.password of node 2, x of group a b");
    }

    @Test
    void changesThatNeverPauseAreStillReported() {
        for (int i = 0; i < 40; i++) {
            nowMs += 1_000;
            apply(new TopicCreated("t" + i, new Uuid(2, i), List.of(PartitionImage.created(0, List.of(1))), Map.of()));
        }
        assertThat(events)
                .extracting(ClusterEvent::message)
                .containsExactly("created 31 topics: t0, t1, t10 and others");
    }

    @Test
    void aProblemKeepsItsStartAndMakesOneEventAtEachEnd() {
        ProblemTracker tracker = new ProblemTracker(1, events::add);
        failOver();
        events.clear();
        tracker.update(problems(), image.version(), 5_000);
        assertThat(tracker.update(problems(), image.version(), 6_000))
                .extracting(it -> it.key() + " " + it.sinceMs())
                .containsExactly("node-down@3 5000", "under-replicated@-1 5000");
        tracker.update(List.of(), image.version(), 9_000);

        assertThat(events)
                .extracting(ClusterEvent::message)
                .containsExactly(
                        "under-replicated has begun: 10000 partitions of orders have replicas that are not in sync; out of sync: node 3",
                        "under-replicated has ended");
    }

    @Test
    void onlyALastingLossOfTheControllerMakesEvents() {
        ProblemTracker tracker = new ProblemTracker(1, events::add);
        List<Problem> lost = List.of(ProblemCode.NO_CONTROLLER.at(1, ""));
        tracker.update(lost, 1, 5_000);
        tracker.update(List.of(), 1, 5_200);
        tracker.update(lost, 1, 6_000);
        tracker.update(List.of(), 1, 9_000);
        assertThat(events)
                .extracting(it -> it.timeMs() + " " + it.type())
                .containsExactly("6000 problem-began", "9000 problem-ended");
    }

    @Test
    void aFencePrecedesTheChangesThatItsRecordFollows() {
        changeAll(it -> it.withLeader(1).withIsr(List.of(1, 2)));
        apply(new BrokerFencingChanged(3, 3, true));
        settle();
        assertThat(EventHistory.merge(events, List.of(), 100).events())
                .extracting(ClusterEvent::type)
                .containsExactly("node-fenced", "leaders-moved", "isr-left");
    }

    @Test
    void anUnreachableNodeThatIsFencedIsNotReportedAsRecovered() {
        ProblemTracker tracker = new ProblemTracker(1, events::add);
        tracker.update(List.of(ProblemCode.NODE_UNREACHABLE.at(3, "")), 1, 5_000);
        tracker.update(List.of(ProblemCode.NODE_DOWN.at(3, "")), 2, 6_000);
        assertThat(events.getLast().message())
                .isEqualTo("node-unreachable of node 3 has turned into node-down of node 3");
    }

    @Test
    void aFenceHasTheEarliestTimeAndTheMostPreciseReason() {
        MetadataEvents unaware = new MetadataEvents(2, image, node -> FenceReason.UNKNOWN.clause(), events::add);
        apply(new BrokerFencingChanged(3, 3, true));
        unaware.apply(image, 2, 7, nowMs);

        List<ClusterEvent> merged = EventHistory.merge(events, List.of(), 100).events();
        assertThat(merged)
                .extracting(it -> it.timeMs() + " " + it.message())
                .containsExactly("7 node 3 is fenced, because its process has ended");
        assertThat(EventHistory.isAmong(merged.getFirst(), List.of(events.getLast())))
                .as("a command that follows the events prints it once")
                .isTrue();
    }

    private List<Problem> problems() {
        return new ClusterProblems(silent -> "", node -> changes.isRestarting(node, nowMs))
                .find(1, image, List.of(1, 2, 3), Optional.empty(), 2);
    }
}
