// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.chaos.Operation.Send;
import io.tailrace.broker.net.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Sends a record with {@code acks=1} to each leader that one fault replaces, as soon as its successor is seen. A stock
 * producer may have moved on by then, and would prove nothing.
 */
final class FormerLeaders {

    private static final int PRODUCE_VERSION = 9;

    private final ClusterProcesses processes;
    private final History history;
    private final Placement before;
    private final Map<TopicPartition, Long> replacedMs = new HashMap<>();
    private final Map<TopicPartition, RawClient> requests = new HashMap<>();

    FormerLeaders(ClusterProcesses processes, History history, Placement before) {
        this.processes = processes;
        this.history = history;
        this.before = before;
    }

    void observe(Placement now) {
        now.partitions().forEach((partition, it) -> {
            int former = before.partitions().get(partition).leader();
            if (partition.topic().equals(SickLoad.ACKS_1_TOPIC)
                    && it.leader() > 0
                    && it.leader() != former
                    && replacedMs.putIfAbsent(partition, history.nowMs()) == null) {
                send(former, partition);
            }
        });
    }

    private void send(int node, TopicPartition partition) {
        ProduceRequestData request = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(3_000);
        MemoryRecords records = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[Long.BYTES]));
        request.topicData()
                .add(new TopicProduceData()
                        .setName(partition.topic())
                        .setPartitionData(List.of(new PartitionProduceData()
                                .setIndex(partition.partition())
                                .setRecords(records))));
        try {
            RawClient client = Placement.connect(processes.address(node));
            requests.put(partition, client);
            client.send(ApiKeys.PRODUCE, PRODUCE_VERSION, 1, request);
        } catch (IOException e) {
            history.note("node " + node + " takes no request for " + partition + ": " + e);
        }
    }

    /** Returns the partitions whose former leader has acknowledged its record. Call it once, after the fault has ended. */
    List<TopicPartition> acknowledged() {
        List<TopicPartition> acknowledged = new ArrayList<>();
        requests.forEach((partition, client) -> {
            try (client) {
                Errors error =
                        Errors.forCode(client.receive(ApiKeys.PRODUCE, PRODUCE_VERSION, 1, new ProduceResponseData())
                                .responses()
                                .iterator()
                                .next()
                                .partitionResponses()
                                .getFirst()
                                .errorCode());
                history.note("the former leader of " + partition + " responds with " + error);
                if (error == Errors.NONE) {
                    acknowledged.add(partition);
                }
            } catch (IOException e) {
                history.note("the former leader of " + partition + " does not respond: " + e);
            }
        });
        return acknowledged;
    }

    /** Returns true if the partition had a new leader before this record was sent. */
    boolean wasReplacedBefore(Send send) {
        return send.beganMs() > replacedMs.getOrDefault(send.partition(), Long.MAX_VALUE);
    }
}
