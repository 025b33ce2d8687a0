// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.group.GroupHarness;
import io.tailrace.cluster.group.GroupMachine;
import io.tailrace.cluster.group.GroupSettings;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.TestTopics;
import io.tailrace.cluster.group.streams.Topology.Copartitioned;
import io.tailrace.cluster.group.streams.Topology.Subtopology;
import io.tailrace.cluster.group.streams.Topology.TopicSpec;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

/** The harness with streams groups, and with topics that the test makes. */
final class StreamsBench extends GroupHarness {

    static final String GROUP = "app";

    /** The word count: subtopology 0 reads text and writes words, 1 counts them. */
    static final Topology WORD_COUNT = new Topology(
            0,
            List.of(
                    new Subtopology("0", List.of("text"), List.of(), List.of(), List.of("words"), List.of(), List.of()),
                    new Subtopology(
                            "1",
                            List.of(),
                            List.of(),
                            List.of(spec("counts", 0)),
                            List.of(),
                            List.of(spec("words", 0)),
                            List.of(new Copartitioned(List.of(), List.of(), List.of((short) 0))))));

    final TestTopics topics;

    StreamsBench(StreamsGroupSettings rules) {
        this(rules, new TestTopics());
    }

    private StreamsBench(StreamsGroupSettings rules, TestTopics topics) {
        super(journal -> new GroupMachine(
                GroupSettings.DEFAULT,
                journal,
                List.of((table, classic) -> new StreamsKind(rules, table, topics::image))));
        this.topics = topics;
    }

    static TopicSpec spec(String name, int partitions) {
        return new TopicSpec(name, partitions, (short) 0, new TreeMap<>());
    }

    static KafkaRequest request(ApiMessage message) {
        return new KafkaRequest(
                GROUP, message, new KafkaRequest.Client("client", "/127.0.0.1", (short) 1, "", topic -> false));
    }

    /** Sends a heartbeat and creates the missing topics, as the handler does. */
    StreamsGroupHeartbeatResponseData heartbeat(KafkaRequest request) {
        StreamsHeartbeatAnswer answer = ask(request, StreamsHeartbeatAnswer.class);
        answer.missingTopics().forEach(topic -> topics.topic(topic.name(), topic.partitions()));
        return answer.response();
    }

    Optional<StreamsGroup> findGroup() {
        return machine().groups().find(GROUP, StreamsGroup.class);
    }

    StreamsGroup group() {
        return findGroup().orElseThrow();
    }

    /** Returns a bench with the default settings, but for the delay of the first assignment. */
    static StreamsBench withInitialDelayMs(int delayMs) {
        StreamsGroupSettings usual = StreamsGroupSettings.DEFAULT;
        return new StreamsBench(new StreamsGroupSettings(
                usual.session(),
                usual.heartbeat(),
                usual.assignment(),
                usual.maxSize(),
                usual.standbys(),
                delayMs,
                usual.warmup()));
    }
}
