// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class AnswerComparisonTest {

    private static List<String> differences(Map<String, Object> expected, Map<String, Object> actual) {
        return AnswerComparison.of(expected, actual).differences().stream()
                .map(Object::toString)
                .toList();
    }

    private static Map<String, Object> topic(String name, Object error) {
        return Map.of("name", name, "error_code", error);
    }

    @Test
    void matchesElementsByName() {
        assertThat(differences(
                        Map.of("topics", List.of(topic("a", 0), topic("b", 3))),
                        Map.of("topics", List.of(topic("b", 0), topic("c", 0)))))
                .containsExactly("topics[]: [a] / [c]", "topics[].error_code: 3 / 0");
    }

    @Test
    void widthOfNumbersDoesNotCount() {
        AnswerComparison comparison = AnswerComparison.of(Map.of("offset", 5), Map.of("offset", 5L));
        assertThat(comparison.differences()).isEmpty();
        assertThat(comparison.fields()).isOne();
    }

    @Test
    void silenceDiffersFromAnAnswerOnce() {
        assertThat(differences(Map.of(Peer.OUTCOME, "no answer"), Map.of("error_code", 0, "topics", List.of())))
                .containsExactly("outcome: no answer / an answer");
    }

    @Test
    void missingFieldDiffersFromNull() {
        Map<String, Object> none = new java.util.HashMap<>();
        none.put("entries", null);
        assertThat(differences(none, Map.of("entries", List.of()))).containsExactly("entries: null / []");
        assertThat(differences(none, Map.of())).containsExactly("entries: null / -");
    }
}
