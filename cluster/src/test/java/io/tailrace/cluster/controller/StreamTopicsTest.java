// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ControllerReply.TopicsCreated;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.StreamTopics;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class StreamTopicsTest {

    private final ControllerHarness harness = ControllerHarness.leadingThree();

    @Test
    void rejectsTheConfigForAnInternalTopic() {
        assertThat(create("_schemas").message()).contains("internal");
    }

    @Test
    void aNewTopicKeepsItsStreamsWhole() {
        assertThat(create("t").isOk()).isTrue();

        assertThat(harness.published().topics().get("t").configs())
                .containsEntry(StreamTopics.FEATURE, "2")
                .containsEntry("retention.ms", "-1");
    }

    private Outcome create(String name) {
        NewTopic topic = new NewTopic(name, 1, 3, new TreeMap<>(), Map.of(StreamTopics.KEY, Optional.of("true")));
        return ((TopicsCreated) harness.ask(ControllerHarness.create(topic)))
                .topics()
                .getFirst()
                .outcome();
    }
}
