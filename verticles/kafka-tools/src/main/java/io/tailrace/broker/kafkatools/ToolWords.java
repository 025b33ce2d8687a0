// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Translates the obsolete tool options of older tutorials into current ones. */
final class ToolWords {

    private static final String SERVER = "--bootstrap-server";

    /** The tools whose {@code --broker-list} meant the bootstrap servers. In other tools it is a list of ids. */
    private static final Set<String> WITH_BROKER_LIST = Set.of(
            "kafka-console-producer",
            "kafka-console-consumer",
            "kafka-get-offsets",
            "kafka-consumer-perf-test",
            "kafka-producer-perf-test",
            "kafka-verifiable-producer",
            "kafka-verifiable-consumer");

    /** The ZooKeeper options. Each takes a value. */
    private static final Set<String> OF_ZOOKEEPER = Set.of("--zookeeper", "--authorizer-properties", "--authorizer");

    private ToolWords() {}

    /** Returns the arguments with obsolete options and Kafka's config paths replaced. */
    static List<String> today(String tool, List<String> words, Path home) {
        List<String> today = new ArrayList<>();
        for (String word : words) {
            int equals = word.startsWith("--") ? word.indexOf('=') : -1;
            String option = equals < 0 ? word : word.substring(0, equals);
            String value = equals < 0 ? word : word.substring(equals + 1);
            if (option.equals("--new-consumer")) {
                continue; // the old consumer no longer exists
            }
            if (option.equals("--broker-list") && WITH_BROKER_LIST.contains(tool)) {
                today.add(equals < 0 ? SERVER : SERVER + "=" + value);
                continue;
            }
            Optional<String> file = KafkaConfigFile.standIn(value, home).map(Path::toString);
            today.add(file.map(path -> equals < 0 ? path : option + "=" + path).orElse(word));
        }
        return today;
    }

    /** Returns the equivalent arguments without ZooKeeper, or empty if the command does not use it. */
    static Optional<String> withoutZooKeeper(List<String> words) {
        List<String> kept = new ArrayList<>();
        boolean asked = false;
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            int equals = word.indexOf('=');
            if (!OF_ZOOKEEPER.contains(equals < 0 ? word : word.substring(0, equals))) {
                kept.add(word.contains(" ") ? "\"" + word + "\"" : word);
                continue;
            }
            asked = true;
            if (equals < 0) {
                i++;
            }
        }
        if (!asked) {
            return Optional.empty();
        }
        if (!kept.contains(SERVER)) {
            kept.addAll(List.of(SERVER, "localhost:9092"));
        }
        return Optional.of(String.join(" ", kept));
    }
}
