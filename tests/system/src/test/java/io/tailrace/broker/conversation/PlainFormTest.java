// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

final class PlainFormTest {

    private static final String MEMBER = "-0a1b2c3d-0000-4000-8000-00000000000";

    private final PlainForm form = new PlainForm("c7-");

    private Map<String, Object> plain(int step, Object... pairs) {
        Map<String, Object> answer = new java.util.LinkedHashMap<>();
        for (int i = 0; i < pairs.length; i += 2) {
            answer.put((String) pairs[i], pairs[i + 1]);
        }
        return form.of(step, ApiKeys.METADATA, answer);
    }

    @Test
    void idsAreNamedAfterTheStepThatReturnedThemFirst() {
        assertThat(plain(3, "member_id", "c7-u" + MEMBER + 1, "leader", "c7-u" + MEMBER + 2))
                .containsEntry("member_id", "~u-id3.1")
                .containsEntry("leader", "~u-id3.2");
        assertThat(plain(5, "leader", "c7-u" + MEMBER + 2, "member_id", "c7-u" + MEMBER + 3))
                .containsEntry("leader", "~u-id3.2")
                .containsEntry("member_id", "~u-id5.1");
    }

    @Test
    void aFetchListsEachTopicOnce() {
        List<Object> responses = List.of(fetched("c7-b", 1), fetched("c7-a", 0), fetched("c7-b", 0));

        assertThat(form.of(1, ApiKeys.FETCH, Map.of("responses", responses)))
                .containsEntry("responses", List.of(fetched("~a", 0), fetched("~b", 0, 1)));
    }

    private static Object fetched(String topic, Integer... partitions) {
        List<?> elements =
                Stream.of(partitions).map(it -> Map.of("partition_index", it)).toList();
        return Map.of("topic", topic, "partitions", elements);
    }

    @Test
    void timesSizesPlacesAndWordingGo() {
        assertThat(plain(
                        1,
                        "issue_timestamp_ms",
                        1_797_000_000_000L,
                        "timestamp",
                        SentBatch.TIME,
                        "host",
                        "h1.example",
                        "port",
                        9_092,
                        "total_bytes",
                        12L,
                        "error_message",
                        "Nobody knows."))
                .containsExactly(
                        Map.entry("issue_timestamp_ms", "time"),
                        Map.entry("timestamp", SentBatch.TIME),
                        Map.entry("host", "host"),
                        Map.entry("port", "port"),
                        Map.entry("total_bytes", "size"),
                        Map.entry("error_message", "text"));
    }

    @Test
    void dropsTheTopicsOfOtherConversations() {
        List<Object> topics =
                List.of(Map.of("name", "c71-a"), Map.of("name", "c7-b"), Map.of("name", "c7-a"), Map.of("name", "__x"));
        assertThat(plain(1, "topics", topics))
                .containsEntry("topics", List.of(Map.of("name", "__x"), Map.of("name", "~a"), Map.of("name", "~b")));
    }

    @Test
    void anIdThatBeginsLikeAnotherConversationIsOurs() {
        Map<String, Object> topic = Map.of("name", "c7-a", "topic_id", "c71-" + "A".repeat(18));
        assertThat(plain(1, "topics", List.of(topic)))
                .containsEntry("topics", List.of(Map.of("name", "~a", "topic_id", "id1.1")));
    }
}
