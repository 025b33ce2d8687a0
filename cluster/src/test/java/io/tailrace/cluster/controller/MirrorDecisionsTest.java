// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ControllerRequest.AlterConfigs;
import io.tailrace.cluster.metadata.ControllerRequest.ChangeMirror;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigAlteration;
import io.tailrace.cluster.metadata.ControllerRequest.EpochFloor;
import io.tailrace.cluster.metadata.ControllerRequest.RaiseEpochs;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.MirrorChange;
import io.tailrace.cluster.metadata.ProducerIdRanges;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class MirrorDecisionsTest {
    private final ControllerHarness harness = ControllerHarness.leading();

    private Errors ask(ControllerRequest request) {
        return ((ControllerReply.Done) harness.ask(request)).outcome().error();
    }

    private TopicImage topic() {
        return harness.published().topic("t").orElseThrow();
    }

    private void mirror() {
        ask(new ChangeMirror(new MirrorChange.Define(Map.of("servers", "old:9092"))));
        ask(new ChangeMirror(new MirrorChange.Create(ControllerHarness.topic("t", 1, 1), "old/id")));
    }

    @Test
    void raisesAnEpochOnce() {
        RaiseEpochs raise = new RaiseEpochs(List.of(new EpochFloor(harness.created("t", 1, 1), 0, 41)), -1);
        assertThat(ask(raise)).isEqualTo(Errors.NONE);
        ClusterImage raised = harness.published();
        assertThat(harness.partition().leaderEpoch()).isEqualTo(42);
        assertThat(raised.nextProducerId()).isZero();
        assertThat(ask(raise)).isEqualTo(Errors.NONE);
        assertThat(harness.published().version()).isEqualTo(raised.version());
    }

    @Test
    void producerIdsJumpAndLeaveEarlierBlocksBehind() {
        ask(new RaiseEpochs(List.of(), 7_000));
        var block = (ControllerReply.ProducerIdsAllocated) harness.ask(
                new ControllerRequest.AllocateProducerIds(1, harness.broker(1).epoch()));
        ask(new RaiseEpochs(List.of(), 9_000));
        assertThat(block.first()).isEqualTo(1L << 40);
        assertThat(harness.published().nextProducerId()).isEqualTo(block.first() + block.count());
        assertThat(ProducerIdRanges.isLeftBehind(999, harness.published())).isTrue();
        assertThat(ProducerIdRanges.isLeftBehind(block.first(), harness.published()))
                .isFalse();
    }

    @Test
    void changesNothingIfAPartOfTheJumpIsInvalid() {
        Uuid id = harness.created("t", 1, 1);
        long version = harness.published().version();
        assertThat(ask(new RaiseEpochs(List.of(new EpochFloor(id, 0, 5), new EpochFloor(id, 1, 5)), 1)))
                .isEqualTo(Errors.UNKNOWN_TOPIC_ID);
        assertThat(ask(new RaiseEpochs(List.of(new EpochFloor(id, 0, Integer.MAX_VALUE)), 1)))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(ask(new RaiseEpochs(List.of(), Long.MAX_VALUE))).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(harness.published().version()).isEqualTo(version);
    }

    @Test
    void usersChangeNeitherTheStateNorTheSettingsOfAMirror() {
        mirror();
        harness.ask(new AlterConfigs(
                List.of(
                        new ConfigAlteration(ConfigTarget.topic("t"), List.of()),
                        new ConfigAlteration(ImportState.SETTINGS, List.of())),
                true,
                false));
        assertThat(ImportState.follows(topic())).isTrue();
        assertThat(harness.published().configs(ImportState.SETTINGS)).isNotEmpty();
    }

    @Test
    void aSwitchBeginsAnEpochAboveTheSourcesOnce() {
        mirror();
        ChangeMirror change = new ChangeMirror(
                new MirrorChange.Switch(List.of(new MirrorChange.SwitchedTopic(harness.id(), 17, 5_000))));
        assertThat(ask(change)).isEqualTo(Errors.NONE);
        TopicImage switched = topic();
        assertThat(ImportState.follows(switched)).isFalse();
        assertThat(ImportState.of(switched)).contains(new ImportState("old/id", 17));
        assertThat(harness.partition().leaderEpoch()).isGreaterThan(5_000);
        ask(change);
        assertThat(topic()).isEqualTo(switched);
    }

    @Test
    void marksOutliveTheMirrorAndUsersCannotChangeThem() {
        mirror();
        ask(new ChangeMirror(new MirrorChange.Mark(Map.of("a", "1", "b", "2"), List.of())));
        ask(new ChangeMirror(new MirrorChange.Mark(Map.of("c", "3"), List.of("a"))));
        ask(new ChangeMirror(new MirrorChange.Define(Map.of())));
        harness.ask(new AlterConfigs(List.of(new ConfigAlteration(ImportState.MARKS, List.of())), true, false));
        assertThat(harness.published().configs(ImportState.MARKS)).isEqualTo(Map.of("b", "2", "c", "3"));
    }

    @Test
    void aStoppedMirrorCreatesNoTopic() {
        assertThat(ask(new ChangeMirror(new MirrorChange.Create(ControllerHarness.topic("t", 1, 1), "old/id"))))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(harness.published().topics()).isEmpty();
    }
}
