// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Conversations with the answers that Apache Kafka gave, as a text: each answer once, and for each seed the numbers of its answers.
 *
 * @param versions that the conversations are drawn with
 */
record Recording(Versions versions, List<Recorded> conversations) {

    private static final Pattern ERROR = Pattern.compile("error_code=\\d+|outcome=[\\w ]+");

    private static final String ORIGIN =
            """
            # What Apache Kafka 4.4.0 answered, without ids, times, addresses and the wording of errors. Written by
            #   mvn verify -Pkafka-peer -Dtailrace.regenerate=true
            # which talks to a Kafka from Maven Central. A line is an answer, or a seed with the fingerprint of its requests
            # and the numbers of the answers to them.
            """;

    /** @param fingerprint of the requests that were answered */
    record Recorded(long seed, String fingerprint, List<Map<String, Object>> answers) {}

    String text() {
        Map<String, Integer> answers = new LinkedHashMap<>();
        StringBuilder seeds = new StringBuilder();
        for (Recorded recorded : conversations) {
            seeds.append("seed ").append(recorded.seed).append(' ').append(recorded.fingerprint);
            for (Map<String, Object> answer : recorded.answers) {
                String json = new JsonObject(answer).encode();
                seeds.append(' ').append(answers.computeIfAbsent(json, it -> answers.size()));
            }
            seeds.append('\n');
        }
        return ORIGIN + "versions " + versions + "\n" + String.join("\n", answers.keySet()) + "\n" + seeds;
    }

    /** Returns the coverage of a recorded conversation: each version of each API, and each error that it answers. */
    static Set<String> covers(Conversation conversation, List<Map<String, Object>> answers) {
        Set<String> covered = new HashSet<>();
        for (int i = 0; i < answers.size(); i++) {
            Step step = conversation.steps().get(i);
            covered.add(step.api() + " v" + step.version());
            ERROR.matcher(answers.get(i).toString())
                    .results()
                    .forEach(it -> covered.add(step.api() + " " + it.group()));
        }
        return covered;
    }

    static Recording parse(String text) {
        List<Map<String, Object>> answers = new ArrayList<>();
        List<Recorded> conversations = new ArrayList<>();
        Versions versions = new Versions(Map.of());
        for (String line : text.split("\n")) {
            String[] words = line.split(" ");
            switch (words[0]) {
                case "#" -> {}
                case "versions" -> versions = Versions.parse(line.substring("versions ".length()));
                case "seed" -> {
                    List<Map<String, Object>> told = new ArrayList<>();
                    for (int i = 3; i < words.length; i++) {
                        told.add(answers.get(Integer.parseInt(words[i])));
                    }
                    conversations.add(new Recorded(Long.parseLong(words[1]), words[2], told));
                }
                default -> answers.add(new JsonObject(line).getMap());
            }
        }
        return new Recording(versions, conversations);
    }
}
