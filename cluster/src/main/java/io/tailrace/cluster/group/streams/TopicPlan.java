// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.group.streams.Topology.Copartitioned;
import io.tailrace.cluster.group.streams.Topology.Subtopology;
import io.tailrace.cluster.group.streams.Topology.TopicSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A topology resolved against the current topics: how many tasks each subtopology has, which internal topics are missing, and what
 * keeps the application from running.
 *
 * <pre>
 *   tasks of a subtopology              the most partitions among the topics that it reads
 *   repartition topic without a number  as many as there are tasks of a subtopology that writes it, the most of them
 *   topics read together                equally many; a repartition topic without a number follows the others
 *   changelog                           one for each task
 * </pre>
 *
 * <p>The numbers are those that Kafka Streams computes in the classic protocol, so that an application finds its topics
 * again when it changes its protocol.
 *
 * @param partitions of all internal topics, by name
 * @param tasks how many, by subtopology
 * @param missing internal topics that are to be created, with their partitions
 * @param problem the reason why no tasks can be assigned, or null
 */
record TopicPlan(
        Map<String, Integer> partitions,
        NavigableMap<String, Integer> tasks,
        List<TopicSpec> missing,
        @Nullable StreamsStatus problem) {

    /** Returns true if all topics exist with the right number of partitions. */
    boolean isReady() {
        return problem == null;
    }

    /** @param existing how many partitions a topic has; 0 if there is no such topic */
    static TopicPlan of(Topology topology, ToIntFunction<String> existing) {
        return new Planner(topology, existing).plan();
    }

    /** Computes one plan. */
    private static final class Planner {

        private final List<Subtopology> subtopologies;
        private final ToIntFunction<String> existing;
        /** The partition counts of source topics by name. A topic is absent until its count is known. */
        private final Map<String, Integer> counts = new HashMap<>();

        Planner(Topology topology, ToIntFunction<String> existing) {
            this.subtopologies = topology.subtopologies();
            this.existing = existing;
        }

        TopicPlan plan() {
            return missingSources()
                    .or(this::countRepartitionTopics)
                    .or(this::alignCopartitioned)
                    .map(Planner::failed)
                    .orElseGet(this::planned);
        }

        private static TopicPlan failed(StreamsStatus problem) {
            return new TopicPlan(Map.of(), new TreeMap<>(), List.of(), problem);
        }

        private Optional<StreamsStatus> missingSources() {
            TreeSet<String> missing = new TreeSet<>();
            for (Subtopology subtopology : subtopologies) {
                for (String topic : subtopology.sourceTopics()) {
                    int count = existing.applyAsInt(topic);
                    if (count == 0) {
                        missing.add(topic);
                    } else {
                        counts.put(topic, count);
                    }
                }
            }
            return missing.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new StreamsStatus(
                            StreamsStatus.Code.MISSING_SOURCE_TOPICS,
                            "Source topics " + String.join(", ", missing) + " are missing."));
        }

        /** Derives the partition counts in rounds, because one repartition topic may depend on another. */
        private Optional<StreamsStatus> countRepartitionTopics() {
            TreeSet<String> open = new TreeSet<>();
            for (Subtopology subtopology : subtopologies) {
                for (TopicSpec topic : subtopology.repartitionSources()) {
                    if (topic.partitions() > 0) {
                        counts.put(topic.name(), topic.partitions());
                    } else {
                        open.add(topic.name());
                    }
                }
            }
            open.removeAll(counts.keySet());
            while (!open.isEmpty()) {
                Map<String, Integer> settled = new HashMap<>();
                open.forEach(topic -> countFromWriters(topic).ifPresent(count -> settled.put(topic, count)));
                if (settled.isEmpty()) {
                    return Optional.of(new StreamsStatus(
                            StreamsStatus.Code.INCORRECTLY_PARTITIONED_TOPICS,
                            "Cannot determine how many partitions the repartition topics " + String.join(", ", open)
                                    + " should have."));
                }
                counts.putAll(settled);
                open.removeAll(settled.keySet());
            }
            return Optional.empty();
        }

        private Optional<Integer> countFromWriters(String topic) {
            int max = 0;
            for (Subtopology subtopology : subtopologies) {
                if (subtopology.repartitionSinks().contains(topic)) {
                    if (!counts.keySet().containsAll(subtopology.sources())) {
                        return Optional.empty();
                    }
                    max = Math.max(max, tasksOf(subtopology));
                }
            }
            return max == 0 ? Optional.empty() : Optional.of(max);
        }

        private int tasksOf(Subtopology subtopology) {
            return subtopology.sources().stream().mapToInt(counts::get).max().orElse(0);
        }

        private Optional<StreamsStatus> alignCopartitioned() {
            for (Subtopology subtopology : subtopologies) {
                for (Copartitioned together : subtopology.copartitioned()) {
                    Optional<StreamsStatus> problem = align(subtopology, together);
                    if (problem.isPresent()) {
                        return problem;
                    }
                }
            }
            return Optional.empty();
        }

        private Optional<StreamsStatus> align(Subtopology subtopology, Copartitioned together) {
            NavigableMap<String, Integer> fixed = new TreeMap<>();
            List<String> flexible = new ArrayList<>();
            for (short index : together.sourceTopics()) {
                String topic = subtopology.sourceTopics().get(index);
                fixed.put(topic, counts.get(topic));
            }
            for (short index : together.repartitionSources()) {
                TopicSpec topic = subtopology.repartitionSources().get(index);
                if (topic.partitions() > 0) {
                    fixed.put(topic.name(), topic.partitions());
                } else {
                    flexible.add(topic.name());
                }
            }
            if (new TreeSet<>(fixed.values()).size() > 1) {
                return Optional.of(new StreamsStatus(
                        StreamsStatus.Code.INCORRECTLY_PARTITIONED_TOPICS,
                        "These topics are joined and must have equally many partitions: " + fixed + "."));
            }
            int count = max(fixed.isEmpty() ? flexible.stream().map(counts::get).toList() : fixed.values());
            flexible.forEach(topic -> counts.put(topic, count));
            return Optional.empty();
        }

        private static int max(Collection<Integer> numbers) {
            return numbers.stream().mapToInt(number -> number).max().orElse(0);
        }

        private TopicPlan planned() {
            NavigableMap<String, Integer> tasks = new TreeMap<>();
            NavigableMap<String, TopicSpec> internal = new TreeMap<>();
            for (Subtopology subtopology : subtopologies) {
                int count = tasksOf(subtopology);
                tasks.put(subtopology.id(), count);
                subtopology
                        .repartitionSources()
                        .forEach(topic ->
                                internal.put(topic.name(), counted(topic, counts.getOrDefault(topic.name(), 0))));
                // Kafka Streams can reuse a table's source topic as its changelog. Such a changelog is not an internal
                // topic.
                subtopology.changelogs().stream()
                        .filter(topic -> !subtopology.sourceTopics().contains(topic.name()))
                        .forEach(topic -> internal.put(topic.name(), counted(topic, count)));
            }
            Map<String, Integer> partitions = new HashMap<>();
            List<TopicSpec> missing = new ArrayList<>();
            List<String> wrong = new ArrayList<>();
            internal.forEach((name, topic) -> {
                partitions.put(name, topic.partitions());
                int count = existing.applyAsInt(name);
                if (count == 0) {
                    missing.add(topic);
                } else if (count != topic.partitions()) {
                    wrong.add(name + " has " + count + " partitions instead of " + topic.partitions());
                }
            });
            return new TopicPlan(partitions, tasks, missing, problem(missing, wrong));
        }

        private static TopicSpec counted(TopicSpec topic, int partitions) {
            return new TopicSpec(topic.name(), partitions, topic.replicationFactor(), topic.configs());
        }

        private static @Nullable StreamsStatus problem(List<TopicSpec> missing, List<String> wrong) {
            if (!wrong.isEmpty()) {
                return new StreamsStatus(
                        StreamsStatus.Code.INCORRECTLY_PARTITIONED_TOPICS,
                        "Internal topics have the wrong number of partitions: " + String.join(", ", wrong) + ".");
            }
            return missing.isEmpty()
                    ? null
                    : new StreamsStatus(
                            StreamsStatus.Code.MISSING_INTERNAL_TOPICS,
                            "Internal topics are missing: "
                                    + String.join(
                                            ", ",
                                            missing.stream()
                                                    .map(TopicSpec::name)
                                                    .toList())
                                    + ".");
        }
    }
}
