// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.Recall;
import io.tailrace.cluster.metadata.RemoteChange;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.codec.ImageSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RemoteChangesTest {
    private static final String ENABLE = "remote.storage.enable";

    private final ControllerHarness harness = ControllerHarness.leadingThree();

    @BeforeEach
    void createTopic() {
        harness.place(1, 1, 2);
        report(2, 1);
        report(3, 1);
    }

    @Test
    void rejectsTieringUntilEveryNodeHasAStore() {
        report(3, 0);
        assertThat(configure("t", ENABLE, "true").message()).contains("remote.storage.to", "Node 3");

        report(3, 1);
        assertThat(configure("t", ENABLE, "true").isOk()).isTrue();
        harness.created("_schemas", 1, 1);
        assertThat(configure("_schemas", ENABLE, "true").message()).contains("internal topic");
    }

    /** KAFKA-16511: the objects of two leaders never overlap. */
    @Test
    void acceptsAnObjectOnlyFromTheLeaderAndAtTheEnd() {
        RemoteLog log = begin();
        assertThat(change(0, add(log, 0, 10))).isEqualTo(Errors.NONE);

        assertThat(change(0, add(log, 0, 10))).as("a repetition").isEqualTo(Errors.INVALID_UPDATE_VERSION);
        assertThat(change(0, add(log, 5, 20))).isEqualTo(Errors.INVALID_UPDATE_VERSION);
        assertThat(change(0, add(log, 11, 20))).isEqualTo(Errors.INVALID_UPDATE_VERSION);
        harness.ask(
                new ControllerRequest.RaiseEpochs(List.of(new ControllerRequest.EpochFloor(harness.id(), 0, 0)), -1));
        assertThat(change(0, add(log, 10, 20))).isEqualTo(Errors.FENCED_LEADER_EPOCH);
        assertThat(change(0, new RemoteChange.Trim(5))).isEqualTo(Errors.FENCED_LEADER_EPOCH);

        assertThat(log().spans()).containsExactly(add(log, 0, 10).object());
    }

    /** Redpanda's issues 27952 and 9537: an upload in flight undoes no deletion. */
    @Test
    void theStartNeverMovesBack() {
        RemoteLog log = begin();
        change(0, new RemoteChange.Trim(7));

        assertThat(change(0, add(log, 0, 10))).isEqualTo(Errors.INVALID_UPDATE_VERSION);
        assertThat(change(0, new RemoteChange.Trim(0))).isEqualTo(Errors.NONE);
        assertThat(log()).isEqualTo(RemoteLog.empty(log.generation(), 7));
    }

    @Test
    void disablingNeedsAConfirmationAndEndsTheGeneration() {
        RemoteLog first = begin();
        assertThat(configure("t", ENABLE, "false").error()).isEqualTo(Errors.INVALID_CONFIG);
        configure("t", "remote.log.delete.on.disable", "true");
        assertThat(configure("t", ENABLE, "false").isOk()).isTrue();
        assertThat(harness.published().remote().logs()).isEmpty();
        assertThat(change(0, new RemoteChange.Trim(0))).isEqualTo(Errors.UNKNOWN_TOPIC_ID);

        assertThat(begin().generation()).isEqualTo(harness.published().version());
        assertThat(change(0, add(first, 0, 10))).isEqualTo(Errors.INVALID_UPDATE_VERSION);
    }

    @Test
    void aRecallEndsTieringOnlyWhileItIsOn() {
        assertThat(configure("t", Recall.KEY, "true").message()).contains("not tiered");
        begin();
        assertThat(completeRecall().isOk()).isFalse();

        assertThat(configure("t", Recall.KEY, "true").isOk()).isTrue();
        assertThat(configure("t", ENABLE, "false").isOk()).isFalse();
        assertThat(completeRecall().isOk()).isTrue();
        assertThat(harness.published().remote().logs()).isEmpty();
    }

    private Outcome completeRecall() {
        var set = ControllerRequest.ConfigOperation.SET;
        var alteration = new ControllerRequest.ConfigAlteration(
                ConfigTarget.topic("t"),
                List.of(
                        new ControllerRequest.ConfigChange(set, ENABLE, Optional.of("false")),
                        new ControllerRequest.ConfigChange(set, Recall.KEY, Optional.of(Recall.DONE))));
        ControllerReply reply = harness.ask(new ControllerRequest.AlterConfigs(List.of(alteration), false, false));
        return ((ControllerReply.ConfigsAltered) reply).targets().getFirst().outcome();
    }

    @Test
    void aSnapshotHasTheStoreAndItsLogs() {
        change(0, add(begin(), 0, 10));
        harness.ask(new ControllerRequest.ClaimRemoteStore(new Uuid(1, 2)));
        harness.ask(new ControllerRequest.ClaimRemoteStore(new Uuid(3, 4)));

        RemoteImage remote =
                ImageSnapshot.decode(ImageSnapshot.encode(harness.published())).remote();

        assertThat(remote).isEqualTo(harness.published().remote());
        assertThat(remote.storeId()).contains(new Uuid(1, 2));
        assertThat(remote.logs()).hasSize(1);
    }

    private RemoteLog begin() {
        configure("t", ENABLE, "true");
        change(0, new RemoteChange.Trim(0));
        return log();
    }

    private RemoteLog log() {
        return Objects.requireNonNull(harness.published().remote().log(harness.id(), 0));
    }

    private static RemoteChange.Add add(RemoteLog log, long from, long to) {
        RemoteSpan object = new RemoteSpan(0, from, to, 100, 1, new RemoteSpan.ObjectRef(0, 1, 100, 50));
        return new RemoteChange.Add(log.generation(), object, List.of(), 0);
    }

    private Errors change(int leaderEpoch, RemoteChange change) {
        ControllerReply reply =
                harness.ask(new ControllerRequest.ChangeRemoteLog(harness.id(), 0, leaderEpoch, change));
        return ((ControllerReply.Done) reply).outcome().error();
    }

    private Outcome configure(String topic, String key, String value) {
        var change = new ControllerRequest.ConfigChange(ControllerRequest.ConfigOperation.SET, key, Optional.of(value));
        var alteration = new ControllerRequest.ConfigAlteration(ConfigTarget.topic(topic), List.of(change));
        ControllerReply reply = harness.ask(new ControllerRequest.AlterConfigs(List.of(alteration), false, false));
        return ((ControllerReply.ConfigsAltered) reply).targets().getFirst().outcome();
    }

    private void report(int node, int level) {
        harness.ask(new ControllerRequest.BrokerHeartbeat(
                node,
                harness.broker(node).epoch(),
                harness.published().version(),
                false,
                false,
                Map.of(RemoteImage.FEATURE, (short) level)));
    }
}
