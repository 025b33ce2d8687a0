// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ControllerReply.TopicsCreated;
import io.tailrace.cluster.metadata.ControllerRequest.BrokerHeartbeat;
import io.tailrace.cluster.metadata.ControllerRequest.FenceBroker;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.ControllerRequest.RegisterBroker;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.StreamTopics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class StreamTopicsTest {

    private final ControllerHarness harness = ControllerHarness.leadingThree();

    @Test
    void rejectsTheConfigUntilAllNodesKnowIt() {
        heartbeat(2, Map.of(StreamTopics.FEATURE, (short) 1));
        heartbeat(3, Map.of("group.version", (short) 1));
        assertThat(create("t").message()).contains(StreamTopics.KEY, "Node 3", "Upgrade");

        heartbeat(3, Map.of(StreamTopics.FEATURE, (short) 1));
        assertThat(create("t").isOk()).isTrue();
        assertThat(create("_schemas").message()).contains("internal");
    }

    @Test
    void aNewTopicKeepsItsStreamsWholeOnceAllNodesCanFreeTheirSpace() {
        heartbeat(2, Map.of(StreamTopics.FEATURE, StreamTopics.VERSION_2));
        heartbeat(3, Map.of(StreamTopics.FEATURE, (short) 1));
        create("mixed");
        heartbeat(3, Map.of(StreamTopics.FEATURE, StreamTopics.VERSION_2));
        create("upgraded");

        assertThat(harness.published().topics().get("mixed").configs()).containsOnlyKeys(StreamTopics.KEY);
        assertThat(harness.published().topics().get("upgraded").configs())
                .containsEntry(StreamTopics.FEATURE, "2")
                .containsEntry("retention.ms", "-1");
    }

    @Test
    void aNewControllerKnowsTheReleaseOfANodeThatIsDown() {
        heartbeat(3, Map.of(StreamTopics.FEATURE, (short) 1));

        electWithoutNode3();

        assertThat(create("t").isOk()).isTrue();
    }

    @Test
    void aNodeOfAnEarlierReleaseBlocksTheConfigWhileItIsDown() {
        heartbeat(3, Map.of("group.version", (short) 1));

        electWithoutNode3();

        assertThat(create("t").message()).contains("Node 3", "Upgrade");
    }

    @Test
    void doesNotTrustTheFeaturesOfANodesEarlierProcess() {
        heartbeat(3, Map.of(StreamTopics.FEATURE, (short) 1));
        harness.ask(new FenceBroker(3, harness.broker(3).epoch(), true));
        harness.ask(new RegisterBroker(3, new Uuid(9, 99), ControllerHarness.CLUSTER, List.of(), Optional.empty()));

        electWithoutNode3();

        assertThat(create("t").message()).contains("Node 3 has not reported");
    }

    private void electWithoutNode3() {
        harness.step(new ControllerEvent.LeadershipChanged(2, ControllerHarness.NODE));
        heartbeat(2, Map.of(StreamTopics.FEATURE, (short) 1));
    }

    private void heartbeat(int node, Map<String, Short> features) {
        harness.ask(new BrokerHeartbeat(
                node, harness.broker(node).epoch(), harness.published().version(), false, false, features));
    }

    private Outcome create(String name) {
        NewTopic topic = new NewTopic(name, 1, 3, new TreeMap<>(), Map.of(StreamTopics.KEY, Optional.of("true")));
        return ((TopicsCreated) harness.ask(ControllerHarness.create(topic)))
                .topics()
                .getFirst()
                .outcome();
    }
}
