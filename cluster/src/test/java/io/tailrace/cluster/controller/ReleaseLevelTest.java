// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.ControllerConfig.FeatureLevels;
import io.tailrace.cluster.controller.ControllerConfig.TopicDefaults;
import io.tailrace.cluster.metadata.ControllerReply.BrokerRegistered;
import io.tailrace.cluster.metadata.ControllerReply.FeaturesUpdated;
import io.tailrace.cluster.metadata.ControllerReply.HeartbeatTaken;
import io.tailrace.cluster.metadata.ControllerRequest.BrokerHeartbeat;
import io.tailrace.cluster.metadata.ControllerRequest.Downgrade;
import io.tailrace.cluster.metadata.ControllerRequest.FeatureUpdate;
import io.tailrace.cluster.metadata.ControllerRequest.RegisterBroker;
import io.tailrace.cluster.metadata.ControllerRequest.UpdateFeatures;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.Outcome;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReleaseLevelTest {

    private static final Map<String, Short> OF_0_7 = Map.of(ReleaseLevel.FEATURE, (short) 7);

    /** A node of 0.8.0 also reports a feature that this release does not know. */
    private static final Map<String, Short> OF_0_8 =
            Map.of(ReleaseLevel.FEATURE, (short) 8, "leader.handover", (short) 1);

    private static final Map<String, Short> OF_0_9 = Map.of(ReleaseLevel.FEATURE, ReleaseLevel.V0_9);

    private final ControllerHarness harness = ControllerHarness.leading(
            new ControllerConfig(
                    1,
                    ControllerHarness.CLUSTER,
                    new TopicDefaults(1, 1, true),
                    Map.of(ReleaseLevel.FEATURE, new FeatureLevels((short) 0, ReleaseLevel.V0_9, (short) 0))),
            new PermissivePolicy());
    private int starts;

    @BeforeEach
    void startTwoNodes() {
        register(1, OF_0_9);
        register(2, OF_0_8);
        beat(1, OF_0_9);
    }

    @Test
    void followsAnUpgradeAndADowngrade() {
        assertThat(isReached()).isFalse();
        register(2, OF_0_9);
        assertThat(isReached()).isTrue();
        register(2, OF_0_8);
        assertThat(isReached()).isFalse();
    }

    @Test
    void refusesANodeBeforeThePreviousRelease() {
        long version = harness.published().version();

        assertThat(register(3, OF_0_7).message()).contains("Node 3", "to 0.8.0 first");
        assertThat(register(2, Map.of()).error()).isEqualTo(Errors.UNSUPPORTED_VERSION);
        assertThat(beat(2, OF_0_7).error()).isEqualTo(Errors.UNSUPPORTED_VERSION);
        assertThat(harness.published().version()).isEqualTo(version);
    }

    @Test
    void aNewControllerKnowsTheReleaseOfANodeThatIsDown() {
        harness.step(new ControllerEvent.LeadershipChanged(2, 1));
        assertThat(checkLevel().message()).contains("Node 2", "Upgrade");

        register(2, OF_0_9);
        harness.step(new ControllerEvent.LeadershipChanged(3, 1));
        assertThat(checkLevel().isOk()).isTrue();
    }

    @Test
    void doesNotTrustTheFeaturesOfANodesEarlierProcess() {
        register(2, OF_0_9);
        Draft draft = new Draft(harness.published());

        draft.emit(new MetadataRecord.BrokerRegistered(
                2, draft.image().version() + 1, new Uuid(9, 99), List.of(), Optional.empty(), true));

        assertThat(ReleaseLevel.isReachedBy(2, ReleaseLevel.V0_9, draft.image()))
                .isFalse();
    }

    private boolean isReached() {
        return ReleaseLevel.isReachedByAll(ReleaseLevel.V0_9, harness.published());
    }

    private Outcome checkLevel() {
        var update = new FeatureUpdate(ReleaseLevel.FEATURE, ReleaseLevel.V0_9, Downgrade.NOT_ALLOWED);
        return ((FeaturesUpdated) harness.ask(new UpdateFeatures(List.of(update), true))).outcome();
    }

    private Outcome register(int node, Map<String, Short> features) {
        var request = new RegisterBroker(
                node, new Uuid(node, ++starts), ControllerHarness.CLUSTER, List.of(), Optional.empty(), -1, features);
        return ((BrokerRegistered) harness.ask(request)).outcome();
    }

    private Outcome beat(int node, Map<String, Short> features) {
        var request = new BrokerHeartbeat(
                node, harness.broker(node).epoch(), harness.published().version(), false, false, features);
        return ((HeartbeatTaken) harness.ask(request)).outcome();
    }
}
