// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** The requests that the mirror sends both to the source and to this cluster. */
interface MirrorSide {
    /** A partition's leader and leader epoch; each is -1 if unknown. */
    record Leader(int node, int epoch) {}

    /** Selects an offset of a partition. */
    enum Bound {
        START,
        END,
        /** The first offset of the oldest open transaction, or the end. */
        STABLE_END
    }

    /**
     * The result of an offset lookup: the offsets that the leaders returned, and the error for each other partition.
     */
    record Offsets(Map<TopicPartition, Long> known, Map<TopicPartition, String> missing) {
        /** Returns all offsets, or throws if one is missing. */
        Map<TopicPartition, Long> all() {
            if (!missing.isEmpty()) {
                Map.Entry<TopicPartition, String> first =
                        missing.entrySet().iterator().next();
                throw MirrorException.retriable(first.getKey() + " has no offset: " + first.getValue());
            }
            return known;
        }
    }

    /** Returns the sum of the offsets of each topic. */
    static Map<String, Long> byTopic(Map<TopicPartition, Long> offsets) {
        Map<String, Long> sums = new HashMap<>();
        offsets.forEach((partition, offset) -> sums.merge(partition.topic(), offset, Long::sum));
        return sums;
    }

    <R extends ApiMessage> Future<R> ask(int node, ApiMessage request, int version);

    /** Sends a request to any broker of the cluster. */
    <R extends ApiMessage> Future<R> askAny(ApiMessage request, int version);

    /** Asks the leaders for offsets. The future never fails; the result lists the missing ones. */
    default Future<Offsets> offsets(Map<TopicPartition, Leader> partitions, Bound bound) {
        Offsets offsets = new Offsets(new HashMap<>(), new HashMap<>());
        Map<Integer, Map<String, ListOffsetsTopic>> byNode = new HashMap<>();
        partitions.forEach((partition, leader) -> byNode.computeIfAbsent(leader.node(), any -> new HashMap<>())
                .computeIfAbsent(partition.topic(), name -> new ListOffsetsTopic().setName(name))
                .partitions()
                .add(new ListOffsetsPartition()
                        .setPartitionIndex(partition.partition())
                        .setCurrentLeaderEpoch(leader.epoch())
                        .setTimestamp(
                                bound == Bound.START
                                        ? ListOffsetsRequest.EARLIEST_TIMESTAMP
                                        : ListOffsetsRequest.LATEST_TIMESTAMP)));
        return MirrorSteps.each(
                        byNode.entrySet(),
                        node -> offsets(
                                node.getKey(), List.copyOf(node.getValue().values()), bound, offsets))
                .map(offsets);
    }

    private Future<Offsets> offsets(int node, List<ListOffsetsTopic> topics, Bound bound, Offsets into) {
        ListOffsetsRequestData request = new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setIsolationLevel((byte) (bound == Bound.STABLE_END ? 1 : 0))
                .setTopics(topics);
        Future<ListOffsetsResponseData> asked =
                node < 0 ? Future.failedFuture("it has no leader") : ask(node, request, 6);
        return asked.map(response -> {
                    response.topics().forEach(topic -> topic.partitions().forEach(found -> {
                        TopicPartition partition = new TopicPartition(topic.name(), found.partitionIndex());
                        if (found.errorCode() == 0) {
                            into.known().put(partition, found.offset());
                        } else {
                            into.missing()
                                    .put(
                                            partition,
                                            Errors.forCode(found.errorCode()).message());
                        }
                    }));
                    return into;
                })
                .otherwise(failure -> {
                    topics.forEach(topic -> topic.partitions().forEach(it -> into.missing()
                            .put(
                                    new TopicPartition(topic.name(), it.partitionIndex()),
                                    MirrorException.reason(failure))));
                    return into;
                });
    }
}
