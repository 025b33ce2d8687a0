// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.processing;

import io.tailrace.broker.simulation.processing.Script.Input;
import io.tailrace.client.internal.consume.SharingSession;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

/** One share group (KIP-932). A record stays locked until it is acknowledged, or its session ends. */
final class ModelShares {

    private final Script script;
    private final Contract contract;
    private final Map<Integer, ModelSocket> locks = new HashMap<>();
    private final Set<Integer> settled = new HashSet<>();

    ModelShares(Script script, Contract contract) {
        this.script = script;
        this.contract = contract;
    }

    ApiMessage configs() {
        var result = new DescribeConfigsResponseData.DescribeConfigsResult();
        Map.of("share.isolation.level", "read_committed", "share.auto.offset.reset", "earliest")
                .forEach((key, value) -> result.configs()
                        .add(new DescribeConfigsResponseData.DescribeConfigsResourceResult()
                                .setName(key)
                                .setValue(value)));
        return new DescribeConfigsResponseData().setResults(List.of(result));
    }

    ApiMessage heartbeat() {
        return new ShareGroupHeartbeatResponseData()
                .setMemberEpoch(1)
                .setHeartbeatIntervalMs(5_000)
                .setAssignment(new ShareGroupHeartbeatResponseData.Assignment()
                        .setTopicPartitions(List.of(new ShareGroupHeartbeatResponseData.TopicPartitions()
                                .setTopicId(ModelBroker.id(ModelBroker.INPUT))
                                .setPartitions(IntStream.range(0, script.partitions)
                                        .boxed()
                                        .toList()))));
    }

    /** Returns null if no record is available. */
    ApiMessage fetch(ModelSocket session, int maxRecords, long nowMs) {
        locks.values().removeIf(ModelSocket::isClosed);
        int room = maxRecords;
        var topic =
                new ShareFetchResponseData.ShareFetchableTopicResponse().setTopicId(ModelBroker.id(ModelBroker.INPUT));
        for (int partition = session.node(); partition < script.partitions; partition += ModelBroker.NODES) {
            List<Input> free = script.logs.get(partition).stream()
                    .filter(input -> input.arrivalMs() <= nowMs
                            && !settled.contains(input.id())
                            && !locks.containsKey(input.id()))
                    .limit(Math.min(10, room))
                    .toList();
            if (!free.isEmpty()) {
                room -= free.size();
                free.forEach(input -> locks.put(input.id(), session));
                topic.partitions()
                        .add(new ShareFetchResponseData.PartitionData()
                                .setPartitionIndex(partition)
                                .setRecords(ModelBroker.batch(free))
                                .setAcquiredRecords(free.stream()
                                        .map(input -> new ShareFetchResponseData.AcquiredRecords()
                                                .setFirstOffset(input.offset())
                                                .setLastOffset(input.offset()))
                                        .toList()));
            }
        }
        ShareFetchResponseData response = new ShareFetchResponseData();
        response.responses().add(topic);
        return topic.partitions().isEmpty() ? null : response;
    }

    ApiMessage acknowledge(ModelSocket session, ShareAcknowledgeRequestData request) {
        request.topics().forEach(topic -> topic.partitions().forEach(partition -> {
            for (var batch : partition.acknowledgementBatches()) {
                int offset = (int) batch.firstOffset();
                for (byte type : batch.acknowledgeTypes()) {
                    Input input = script.logs.get(partition.partitionIndex()).get(offset++);
                    if (locks.remove(input.id(), session) && type != SharingSession.RELEASE) {
                        if (type == SharingSession.REJECT) {
                            contract.finished(session.host(), input);
                        }
                        contract.committed(input.partition(), input.offset(), offset);
                        settled.add(input.id());
                    }
                }
            }
        }));
        if (request.shareSessionEpoch() < 0) {
            locks.values().removeIf(session::equals);
        }
        return new ShareAcknowledgeResponseData();
    }

    int settledRecords() {
        return settled.size();
    }
}
