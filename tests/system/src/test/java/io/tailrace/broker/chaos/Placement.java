// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.net.RawClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The controller, the live nodes and the partitions, as one chosen node sees them. An admin client may ask a sick node,
 * and hides the leader epochs.
 */
record Placement(int controller, Set<Integer> live, Map<TopicPartition, Partition> partitions) {

    private static final int METADATA_VERSION = 9;
    private static final int CONNECT_TIMEOUT_MS = 5_000;

    /** @param leader -1 if there is none */
    record Partition(int leader, int leaderEpoch, List<Integer> replicas, Set<Integer> isr) {}

    /** Asks the node at {@code host:port}. */
    static Placement at(String address) throws IOException {
        try (RawClient client = connect(address)) {
            client.send(ApiKeys.METADATA, METADATA_VERSION, 1, new MetadataRequestData().setTopics(null));
            MetadataResponseData response =
                    client.receive(ApiKeys.METADATA, METADATA_VERSION, 1, new MetadataResponseData());
            Set<Integer> live = new TreeSet<>();
            response.brokers().forEach(it -> live.add(it.nodeId()));
            Map<TopicPartition, Partition> partitions = new TreeMap<>(Comparator.comparing(TopicPartition::toString));
            response.topics().forEach(topic -> topic.partitions()
                    .forEach(it -> partitions.put(
                            new TopicPartition(topic.name(), it.partitionIndex()),
                            new Partition(
                                    it.leaderId(),
                                    it.leaderEpoch(),
                                    it.replicaNodes(),
                                    new TreeSet<>(it.isrNodes())))));
            return new Placement(response.controllerId(), live, partitions);
        }
    }

    static RawClient connect(String address) throws IOException {
        String[] parts = address.split(":");
        Socket socket = new Socket();
        try {
            socket.connect(new InetSocketAddress(parts[0], Integer.parseInt(parts[1])), CONNECT_TIMEOUT_MS);
            return new RawClient(socket);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Describes the partitions that meet the condition, or returns an empty text. */
    String describe(Predicate<Partition> condition) {
        List<String> found = new ArrayList<>();
        partitions.forEach((name, it) -> {
            if (condition.test(it)) {
                found.add(name + " has leader " + it.leader() + " and ISR " + it.isr());
            }
        });
        return String.join("; ", found);
    }

    /** Describes the replicas that are out of sync and the partitions without a leader, or returns an empty text. */
    String incomplete() {
        return describe(it -> it.leader() < 0 || it.isr().size() < it.replicas().size());
    }
}
