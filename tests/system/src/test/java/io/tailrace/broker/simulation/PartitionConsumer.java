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
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CorruptRecordException;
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

/** Reads the committed records of one partition. */
final class PartitionConsumer {

    private static final byte READ_COMMITTED = 1;
    private static final int MAX_BYTES = 64 << 10;

    private final Client client;
    private final TopicPartition partition;
    private final int maxWaitMs;
    private final Consumer<List<Record>> sink;
    private long position;
    private long highWatermark = Long.MAX_VALUE;

    /**
     * Creates a consumer that adds its records to the history.
     *
     * @param span see {@link Operation.Poll}
     */
    PartitionConsumer(
            Workload workload, Client client, TopicPartition partition, Operation.Mode mode, int span, long position) {
        this.client = client;
        this.partition = partition;
        this.maxWaitMs = mode == Operation.Mode.ASSIGN ? 500 : 50;
        this.position = position;
        this.sink = records -> workload.add(new Operation.Poll(
                client.id,
                mode,
                span,
                workload.nowMs(),
                records.stream()
                        .map(it -> new Operation.Seen(
                                partition, it.offset(), it.value().getLong()))
                        .toList()));
    }

    PartitionConsumer(Client client, TopicPartition partition, Consumer<Record> sink) {
        this.client = client;
        this.partition = partition;
        this.maxWaitMs = 50;
        this.sink = records -> records.forEach(sink);
    }

    long position() {
        return position;
    }

    /** Returns true if the consumer has read up to the offset, and up to the high watermark. */
    boolean hasReached(long offset) {
        return position >= highWatermark && position >= offset;
    }

    static FetchRequestData request(TopicPartition partition, long position, int maxWaitMs) {
        return new FetchRequestData()
                .setIsolationLevel(READ_COMMITTED)
                .setMaxWaitMs(maxWaitMs)
                .setMinBytes(1)
                .setMaxBytes(MAX_BYTES)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(partition.topic())
                        .setPartitions(List.of(new FetchPartition()
                                .setPartition(partition.partition())
                                .setFetchOffset(position)
                                .setPartitionMaxBytes(MAX_BYTES)))));
    }

    Future<?> poll() {
        FetchRequestData request = request(partition, position, maxWaitMs);
        LongConsumer endCheck = client.endCheck(partition, "a consumer's Fetch");
        return client.<FetchResponseData>sendToLeader(
                        partition, request, 10, response -> only(response).errorCode())
                .onSuccess(response -> EndReader.endOf(only(response)).ifPresent(endCheck))
                .map(response -> onFetched(only(response)));
    }

    static PartitionData only(FetchResponseData response) {
        return response.responses().getFirst().partitions().getFirst();
    }

    private boolean onFetched(PartitionData fetched) {
        if (fetched.errorCode() != 0) {
            return false;
        }
        // A response without an error may still say that the end is unknown.
        highWatermark = fetched.highWatermark() < 0 ? Long.MAX_VALUE : fetched.highWatermark();
        Deque<AbortedTransaction> aborted = new ArrayDeque<>(fetched.abortedTransactions());
        Set<Long> abortedProducers = new HashSet<>();
        List<Record> seen = new ArrayList<>();
        for (RecordBatch batch : intactBatches((MemoryRecords) fetched.records())) {
            while (!aborted.isEmpty() && aborted.peek().firstOffset() <= batch.lastOffset()) {
                abortedProducers.add(aborted.remove().producerId());
            }
            for (Record record : batch) {
                if (batch.isControlBatch()) {
                    if (ControlRecordType.parse(record.key()) == ControlRecordType.ABORT) {
                        abortedProducers.remove(batch.producerId());
                    }
                } else if (record.offset() >= position && !abortedProducers.contains(batch.producerId())) {
                    seen.add(record);
                }
            }
            position = Math.max(position, batch.nextOffset());
        }
        if (!seen.isEmpty()) {
            sink.accept(seen);
        }
        return true;
    }

    /** The broker sends files unchecked, and repairs a corrupt one later. Kafka's consumer fails at such a batch. */
    private static List<RecordBatch> intactBatches(MemoryRecords records) {
        List<RecordBatch> intact = new ArrayList<>();
        try {
            for (RecordBatch batch : records.batches()) {
                batch.ensureValid();
                intact.add(batch);
            }
        } catch (CorruptRecordException | InvalidRecordException damaged) {
            return intact;
        }
        return intact;
    }
}
