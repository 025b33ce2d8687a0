// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;

/**
 * The part of an application's topology that the broker needs: the topics of each subtopology. Immutable.
 *
 * @param epoch the application's version number of the topology
 */
public record Topology(int epoch, List<Subtopology> subtopologies) {

    public Topology {
        subtopologies = List.copyOf(subtopologies);
    }

    /**
     * A subtopology: a part of the topology that shares no state with the other parts, and is divided into tasks.
     *
     * @param sourceTopics the user's topics that it reads
     * @param sourcePatterns regular expressions for further source topics
     * @param changelogs the topics that back up its state stores
     * @param repartitionSinks the internal topics that it writes for other subtopologies
     * @param repartitionSources the internal topics that it reads
     * @param copartitioned the groups of topics of which each task reads the same partition
     */
    public record Subtopology(
            String id,
            List<String> sourceTopics,
            List<String> sourcePatterns,
            List<TopicSpec> changelogs,
            List<String> repartitionSinks,
            List<TopicSpec> repartitionSources,
            List<Copartitioned> copartitioned) {

        public Subtopology {
            sourceTopics = List.copyOf(sourceTopics);
            sourcePatterns = List.copyOf(sourcePatterns);
            changelogs = List.copyOf(changelogs);
            repartitionSinks = List.copyOf(repartitionSinks);
            repartitionSources = List.copyOf(repartitionSources);
            copartitioned = List.copyOf(copartitioned);
        }

        /** Returns all topics that the subtopology's tasks read. */
        public List<String> sources() {
            List<String> sources = new ArrayList<>(sourceTopics);
            repartitionSources.forEach(topic -> sources.add(topic.name()));
            return sources;
        }

        boolean hasState() {
            return !changelogs.isEmpty();
        }
    }

    /**
     * The specification of an internal topic.
     *
     * @param partitions 0 if the broker derives the count
     * @param replicationFactor 0 for the cluster's default
     */
    public record TopicSpec(String name, int partitions, short replicationFactor, SortedMap<String, String> configs) {}

    /** A group of copartitioned topics, given as indexes into the subtopology's lists. */
    public record Copartitioned(List<Short> sourceTopics, List<Short> sourcePatterns, List<Short> repartitionSources) {

        public Copartitioned {
            sourceTopics = List.copyOf(sourceTopics);
            sourcePatterns = List.copyOf(sourcePatterns);
            repartitionSources = List.copyOf(repartitionSources);
        }
    }

    /** Returns all topics that the application reads, or writes for itself. */
    public NavigableSet<String> topics() {
        NavigableSet<String> topics = new TreeSet<>();
        for (Subtopology subtopology : subtopologies) {
            topics.addAll(subtopology.sources());
            topics.addAll(subtopology.repartitionSinks());
            subtopology.changelogs().forEach(topic -> topics.add(topic.name()));
        }
        return topics;
    }

    /** Returns the task that reads this partition; empty if none does. */
    Optional<TaskId> reader(String topic, int partition) {
        return subtopologies.stream()
                .filter(subtopology -> subtopology.sources().contains(topic))
                .findFirst()
                .map(subtopology -> new TaskId(subtopology.id(), partition));
    }
}
