// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The values from one broker's responses in one conversation that later requests need. */
final class Memory {

    /** No error, and the one that hands out a member id: MEMBER_ID_REQUIRED. */
    private static final Set<Object> TELLING = Set.of((short) 0, (short) 79);

    private final Map<String, Object> learned = new HashMap<>();

    /** Keeps the plain fields of an answer, for its connection and for all, and the ids of topics. */
    void learn(int connection, Map<String, Object> answer) {
        if (TELLING.contains(answer.getOrDefault("error_code", (short) 0))) {
            answer.forEach((name, value) -> {
                if (value instanceof Number || value instanceof String) {
                    learned.put(name, value);
                    learned.put(connection + "." + name, value);
                }
            });
        }
        answer.values().forEach(this::learnTopics);
    }

    private void learnTopics(Object value) {
        if (value instanceof List<?> elements) {
            for (Object element : elements) {
                if (element instanceof Map<?, ?> topic
                        && topic.get("name") instanceof String name
                        && topic.get("topic_id") instanceof String id
                        && !id.equals(Wire.NO_ID)) {
                    learned.put("topic_id of " + name, id);
                }
            }
        }
    }

    Object recall(Learned wanted) {
        return learned.getOrDefault(wanted.what(), wanted.otherwise());
    }
}
