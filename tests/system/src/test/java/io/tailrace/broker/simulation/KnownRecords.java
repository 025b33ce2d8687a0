// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.vertx.core.Future;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/** Writes plain, committed and aborted records to one partition, and checks each batch that a consumer gets. */
final class KnownRecords {
    private static final String ID = "writer";
    private static final int RECORD_BYTES = 30_000;
    private static final int MAX_ATTEMPTS = 200;

    private final SimCluster cluster;
    private final Client client;
    private final TopicPartition partition;

    /** For each offset with a record, whether a consumer of committed records gets it. */
    private final NavigableMap<Long, Boolean> visible = new TreeMap<>();

    private InitProducerIdResponseData producer;
    private int sequence;

    KnownRecords(SimCluster cluster, TopicPartition partition) {
        this.cluster = cluster;
        this.client = new Client(cluster);
        this.partition = partition;
    }

    long lastOffset() {
        return visible.lastKey();
    }

    Future<?> begin() {
        InitProducerIdRequestData request =
                new InitProducerIdRequestData().setTransactionalId(ID).setTransactionTimeoutMs(60_000);
        return this.<InitProducerIdResponseData>ask(
                request, InitProducerIdResponseData::errorCode, it -> producer = it);
    }

    /** Writes one record; as the seed decides, in a transaction that is aborted or committed. */
    Future<?> write(boolean mayUseTransaction) {
        SimpleRecord record = new SimpleRecord(cluster.scheduler.wallClockMs(), new byte[RECORD_BYTES]);
        if (!mayUseTransaction || client.random.nextInt(3) == 0) {
            return produce(MemoryRecords.withRecords(Compression.NONE, record), null, true);
        }
        boolean commits = client.random.nextInt(3) == 0;
        long id = producer.producerId();
        short epoch = producer.producerEpoch();
        AddPartitionsToTxnRequestData add = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(ID)
                .setV3AndBelowProducerId(id)
                .setV3AndBelowProducerEpoch(epoch);
        add.v3AndBelowTopics()
                .add(new AddPartitionsToTxnTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(partition.partition())));
        EndTxnRequestData end = new EndTxnRequestData()
                .setTransactionalId(ID)
                .setProducerId(id)
                .setProducerEpoch(epoch)
                .setCommitted(commits);
        return this.<AddPartitionsToTxnResponseData>ask(
                        add,
                        it -> it.resultsByTopicV3AndBelow()
                                .iterator()
                                .next()
                                .resultsByPartition()
                                .iterator()
                                .next()
                                .partitionErrorCode(),
                        it -> {})
                .compose(added -> produce(
                        MemoryRecords.withTransactionalRecords(Compression.NONE, id, epoch, sequence++, record),
                        ID,
                        commits))
                .compose(written -> this.<EndTxnResponseData>ask(end, EndTxnResponseData::errorCode, it -> {}));
    }

    private Future<?> produce(MemoryRecords batch, String transactionalId, boolean isVisible) {
        return client.retry(MAX_ATTEMPTS, () -> client.produce(partition, batch, -1, transactionalId, 9)
                        .map(response -> {
                            if (response.errorCode() == 0) {
                                visible.put(response.baseOffset(), isVisible);
                            }
                            return Errors.forCode(response.errorCode());
                        }))
                .expecting(error -> error == Errors.NONE);
    }

    private <R> Future<?> ask(ApiMessage request, ToIntFunction<R> errorCode, Consumer<R> onResponse) {
        return client.retry(MAX_ATTEMPTS, () -> client.sendToCoordinator(
                                CoordinatorType.TRANSACTION, ID, request, 3, errorCode)
                        .onSuccess(onResponse::accept)
                        .map(response -> Errors.forCode((short) errorCode.applyAsInt(response))))
                .expecting(error -> error == Errors.NONE);
    }

    /**
     * Reads committed records from an offset on, and returns the offset that it has reached in the given time. It may
     * stop at an error or a corrupt batch, but a skipped, hidden or revealed record is a violation.
     */
    Future<Long> read(long from, long timeoutMs) {
        long deadlineMs = cluster.scheduler.nowMs() + timeoutMs;
        long[] position = {from};
        return client.repeat(
                        () -> position[0] <= lastOffset() && cluster.scheduler.nowMs() < deadlineMs,
                        () -> fetch(position[0]).onSuccess(fetched -> position[0] = check(position[0], fetched)))
                .map(done -> position[0]);
    }

    private Future<PartitionData> fetch(long offset) {
        FetchPartition wanted = new FetchPartition()
                .setPartition(partition.partition())
                .setFetchOffset(offset)
                .setPartitionMaxBytes(1 << 20);
        FetchRequestData request = new FetchRequestData()
                .setIsolationLevel((byte) 1)
                .setTopics(List.of(new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(wanted))));
        return client.<FetchResponseData>sendToLeader(partition, request, 10, it -> only(it).errorCode())
                .map(KnownRecords::only);
    }

    private static PartitionData only(FetchResponseData response) {
        return response.responses().getFirst().partitions().getFirst();
    }

    private long check(long from, PartitionData fetched) {
        if (fetched.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
            cluster.scheduler.violation("LOST_RECORD: offset " + from + " is out of range");
        }
        if (fetched.errorCode() != 0) {
            return from;
        }
        long position = from;
        List<AbortedTransaction> aborted = fetched.abortedTransactions();
        for (RecordBatch batch : ((MemoryRecords) fetched.records()).batches()) {
            if (!batch.isValid()) {
                break;
            }
            Long expected = visible.ceilingKey(position);
            if (expected != null && batch.baseOffset() > expected) {
                cluster.scheduler.violation("LOST_RECORD: a consumer skips offset " + expected);
            }
            // Each transaction has one record, so an aborted one is listed with that offset.
            boolean isHidden = aborted.stream()
                    .anyMatch(it -> it.firstOffset() == batch.baseOffset() && it.producerId() == batch.producerId());
            if (!batch.isControlBatch() && visible.getOrDefault(batch.baseOffset(), true) == isHidden) {
                cluster.scheduler.violation("WRONG_OUTCOME of the transaction at offset " + batch.baseOffset());
            }
            position = Math.max(position, batch.nextOffset());
        }
        return position;
    }
}
