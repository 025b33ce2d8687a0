// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.chaos.Operation;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads the committed records of one partition, and adds them to the history. */
final class PartitionConsumer {

    private static final byte READ_COMMITTED = 1;
    private static final int MAX_BYTES = 64 << 10;

    private final Workload workload;
    private final Client client;
    private final TopicPartition partition;
    private final Operation.Mode mode;
    private final int span;
    private long position;
    private long highWatermark = Long.MAX_VALUE;

    /** @param span see {@link Operation.Poll} */
    PartitionConsumer(
            Workload workload, Client client, TopicPartition partition, Operation.Mode mode, int span, long position) {
        this.workload = workload;
        this.client = client;
        this.partition = partition;
        this.mode = mode;
        this.span = span;
        this.position = position;
    }

    long position() {
        return position;
    }

    /** Returns true if the consumer has read up to the offset, and up to the high watermark. */
    boolean hasReached(long offset) {
        return position >= highWatermark && position >= offset;
    }

    Future<?> poll() {
        FetchRequestData request = new FetchRequestData()
                .setIsolationLevel(READ_COMMITTED)
                .setMaxWaitMs(mode == Operation.Mode.ASSIGN ? 500 : 50)
                .setMinBytes(1)
                .setMaxBytes(MAX_BYTES)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(partition.topic())
                        .setPartitions(List.of(new FetchPartition()
                                .setPartition(partition.partition())
                                .setFetchOffset(position)
                                .setPartitionMaxBytes(MAX_BYTES)))));
        return client.<FetchResponseData>sendToLeader(
                        partition, request, 10, response -> only(response).errorCode())
                .map(response -> onFetched(only(response)));
    }

    private static PartitionData only(FetchResponseData response) {
        return response.responses().getFirst().partitions().getFirst();
    }

    private boolean onFetched(PartitionData fetched) {
        if (fetched.errorCode() != 0) {
            return false;
        }
        highWatermark = fetched.highWatermark();
        Deque<AbortedTransaction> aborted = new ArrayDeque<>(fetched.abortedTransactions());
        Set<Long> abortedProducers = new HashSet<>();
        List<Operation.Seen> seen = new ArrayList<>();
        for (RecordBatch batch : ((MemoryRecords) fetched.records()).batches()) {
            if (!batch.isValid()) {
                break; // the broker sends files unchecked, and repairs a corrupt one later
            }
            while (!aborted.isEmpty() && aborted.peek().firstOffset() <= batch.lastOffset()) {
                abortedProducers.add(aborted.remove().producerId());
            }
            for (Record record : batch) {
                if (batch.isControlBatch()) {
                    if (ControlRecordType.parse(record.key()) == ControlRecordType.ABORT) {
                        abortedProducers.remove(batch.producerId());
                    }
                } else if (record.offset() >= position && !abortedProducers.contains(batch.producerId())) {
                    seen.add(new Operation.Seen(
                            partition, record.offset(), record.value().getLong()));
                }
            }
            position = Math.max(position, batch.nextOffset());
        }
        if (!seen.isEmpty()) {
            workload.add(new Operation.Poll(client.id, mode, span, workload.nowMs(), seen));
        }
        return true;
    }
}
