// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.group.consumer.TopicCounts;
import io.tailrace.cluster.group.streams.MemberMetadata.Endpoint;
import io.tailrace.cluster.group.streams.StreamsSoftState.Endpoints;
import io.tailrace.cluster.group.streams.Topology.Subtopology;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.EndpointToPartitions;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.TopicPartition;

/** Maps the endpoint of each application instance to the partitions that it hosts, for interactive queries. */
record EndpointMap(TopicCounts topics) {

    private static final Endpoints NOBODY = new Endpoints(0, List.of());

    Endpoints of(StreamsGroup group) {
        Endpoints known = group.soft().endpoints();
        if (known == null) {
            known = made(group);
            group.soft().noteEndpoints(known);
        }
        return known;
    }

    private Endpoints made(StreamsGroup group) {
        Topology topology = group.topology().orElse(null);
        if (topology == null) {
            return NOBODY;
        }
        List<EndpointToPartitions> all = new ArrayList<>();
        for (StreamsMember member : group.members()) {
            Endpoint endpoint = member.metadata().endpoint();
            if (endpoint != null) {
                NavigableMap<TaskId, TaskRole> tasks = member.assignment().roles();
                NavigableMap<String, List<Integer>> active = new TreeMap<>();
                NavigableMap<String, List<Integer>> standby = new TreeMap<>();
                tasks.forEach((task, role) -> addSources(topology, task, role == TaskRole.ACTIVE ? active : standby));
                all.add(new EndpointToPartitions()
                        .setUserEndpoint(new StreamsGroupHeartbeatResponseData.Endpoint()
                                .setHost(endpoint.host())
                                .setPort(endpoint.port()))
                        .setActivePartitions(partitions(active))
                        .setStandbyPartitions(partitions(standby)));
            }
        }
        return all.isEmpty() ? NOBODY : new Endpoints(all.hashCode(), List.copyOf(all));
    }

    private void addSources(Topology topology, TaskId task, NavigableMap<String, List<Integer>> into) {
        for (Subtopology subtopology : topology.subtopologies()) {
            if (subtopology.id().equals(task.subtopology())) {
                subtopology.sources().stream()
                        .filter(topic -> task.partition() < topics.count(topic))
                        .forEach(topic -> into.computeIfAbsent(topic, first -> new ArrayList<>())
                                .add(task.partition()));
            }
        }
    }

    private static List<TopicPartition> partitions(NavigableMap<String, List<Integer>> byTopic) {
        return byTopic.entrySet().stream()
                .map(topic -> new TopicPartition().setTopic(topic.getKey()).setPartitions(topic.getValue()))
                .toList();
    }
}
