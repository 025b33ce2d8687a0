// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.cluster.metadata.PartitionImage;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * Asks one node where partitions end, whether it leads them or not, as a client with old metadata does. The node may
 * refuse, but must not report an end below an acknowledged record.
 */
final class EndReader {

    private final Workload workload;
    private final SimCluster cluster;
    private final Client client;
    private final Host host;
    private final List<TopicPartition> partitions;

    /** The latest high watermarks that the node has reported. */
    private final Map<TopicPartition, Long> positions = new HashMap<>();

    EndReader(Workload workload, SimCluster cluster, Host host) {
        this.workload = workload;
        this.client = new Client(cluster);
        this.cluster = cluster;
        this.host = host;
        this.partitions = Stream.of(Plan.EVENTS, Plan.TABLE, Plan.PLAIN)
                .filter(cluster.plan.topics()::contains)
                .flatMap(topic -> Plan.partitions(topic).stream())
                .toList();
    }

    /** Returns the end that a response claims. One with records claims none, because the consumer fetches again. A high watermark of -1 means "unknown". */
    static OptionalLong endOf(PartitionData fetched) {
        return fetched.errorCode() == 0 && fetched.records().sizeInBytes() == 0 && fetched.highWatermark() >= 0
                ? OptionalLong.of(fetched.highWatermark())
                : OptionalLong.empty();
    }

    Future<?> run() {
        return client.repeat(() -> workload.isRunning() && !host.isRetired(), () -> switch (client.random.nextInt(5)) {
            case 0, 1 -> fetch(client.pick(partitions));
            case 2, 3 -> listOffsets();
            default -> findEpochEnd(client.pick(partitions));
        });
    }

    /** Asks for the end of the newest epoch, as a consumer does that has read from its leader. */
    private Future<?> findEpochEnd(TopicPartition partition) {
        LongConsumer check = client.endCheck(partition, "OffsetForLeaderEpoch at node " + host.id());
        PartitionImage newest = cluster.imageOf(partition);
        // A replaced leader must refuse even without the current epoch. Any other may not know the newest epoch yet,
        // and detects that only by this field, which consumers always send.
        boolean hasOtherLeader = newest.leader() != host.id() && newest.leader() != PartitionImage.NO_LEADER;
        OffsetForLeaderEpochRequestData request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
        request.topics()
                .add(new OffsetForLeaderTopic()
                        .setTopic(partition.topic())
                        .setPartitions(List.of(new OffsetForLeaderPartition()
                                .setPartition(partition.partition())
                                .setCurrentLeaderEpoch(hasOtherLeader ? -1 : newest.leaderEpoch())
                                .setLeaderEpoch(newest.leaderEpoch()))));
        return client.<OffsetForLeaderEpochResponseData>send(host.id(), request, 4)
                .map(response ->
                        response.topics().find(partition.topic()).partitions().getFirst())
                .onSuccess(end -> {
                    if (end.errorCode() == 0) {
                        check.accept(end.endOffset());
                    }
                });
    }

    private Future<?> fetch(TopicPartition partition) {
        LongConsumer check = client.endCheck(partition, "a Fetch from node " + host.id());
        long position = positions.getOrDefault(partition, 0L);
        return client.<FetchResponseData>send(host.id(), PartitionConsumer.request(partition, position, 0), 10)
                .map(PartitionConsumer::only)
                .compose(fetched -> {
                    endOf(fetched).ifPresent(check);
                    if (fetched.errorCode() != 0 || fetched.highWatermark() <= position) {
                        return Future.succeededFuture();
                    }
                    positions.put(partition, fetched.highWatermark());
                    return workload.isRunning() ? fetch(partition) : Future.succeededFuture();
                });
    }

    private Future<?> listOffsets() {
        Map<TopicPartition, LongConsumer> checks = new HashMap<>();
        Map<String, ListOffsetsTopic> topics = new HashMap<>();
        for (TopicPartition partition : partitions) {
            checks.put(partition, client.endCheck(partition, "ListOffsets at node " + host.id()));
            topics.computeIfAbsent(partition.topic(), name -> new ListOffsetsTopic().setName(name))
                    .partitions()
                    .add(new ListOffsetsPartition()
                            .setPartitionIndex(partition.partition())
                            .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP));
        }
        ListOffsetsRequestData request =
                new ListOffsetsRequestData().setReplicaId(-1).setTopics(List.copyOf(topics.values()));
        return client.<ListOffsetsResponseData>send(host.id(), request, 7)
                .onSuccess(response -> response.topics().forEach(topic -> topic.partitions().stream()
                        .filter(it -> it.errorCode() == 0)
                        .forEach(it -> checks.get(new TopicPartition(topic.name(), it.partitionIndex()))
                                .accept(it.offset()))));
    }
}
