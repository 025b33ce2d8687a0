// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.chaos.Operation;
import io.tailrace.broker.chaos.Operation.Outcome;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/**
 * Writes transactions with records in several partitions and a group's offset. It commits most, and aborts or abandons
 * the others. After an error it takes a new epoch, which also fences its own delayed requests. It has no
 * rival, so only a timeout or a lost InitProducerId of its own may fence it.
 */
final class TransactionalProducer {

    /** Counts the transactions that an error has ended, and not the producer's choice. */
    static final String FAILED = "failed transactions";

    private static final int TIMEOUT_MS = 15_000;

    /** A new coordinator leaves an open transaction at least this time, whatever its clock says. */
    private static final int MIN_TIMEOUT_MS = 10_000;

    static final Set<Errors> FENCINGS =
            Set.of(Errors.PRODUCER_FENCED, Errors.INVALID_PRODUCER_EPOCH, Errors.INVALID_PRODUCER_ID_MAPPING);

    /** The offsets are only counters. They belong to a partition whose records are not checked. */
    private static final TopicPartition SOURCE = new TopicPartition(Plan.BULK, 0);

    private final Workload workload;
    private final Client client;
    private final boolean hasOwnEpochs;
    private final String transactionalId;
    private final String group;
    private final String activity;
    private final Map<TopicPartition, Integer> sequences = new HashMap<>();
    private final Set<Long> abortedOffsets = new HashSet<>();

    /** The sends of the open transaction. Their outcome is known only at its end. */
    private final List<Operation.Send> sends = new ArrayList<>();

    private long producerId;
    private short epoch;
    private boolean needsEpoch = true;
    private long lastOffset;
    private long transactionBeganMs;

    private int fencingsByLostRequests;

    /** @param hasOwnEpochs whether it uses the protocol of KIP-890, in which each transaction has its own epoch */
    TransactionalProducer(Workload workload, Client client, boolean hasOwnEpochs) {
        this.workload = workload;
        this.client = client;
        this.hasOwnEpochs = hasOwnEpochs;
        this.transactionalId = "transactions-" + client.id;
        this.group = "processors-" + client.id;
        this.activity = "transactions of protocol " + (hasOwnEpochs ? 2 : 1);
        workload.expect(activity);
    }

    Future<?> run() {
        return client.repeat(
                workload::isRunning, () -> needsEpoch ? init() : transact().compose(ended -> checkOffset()));
    }

    private Future<?> init() {
        InitProducerIdRequestData request = new InitProducerIdRequestData()
                .setTransactionalId(transactionalId)
                .setTransactionTimeoutMs(TIMEOUT_MS);
        return ask(request, 4, InitProducerIdResponseData::errorCode).onSuccess(response -> {
            if (response.errorCode() == 0) {
                begin(response.producerId(), response.producerEpoch());
                workload.onStep(activity);
            }
        });
    }

    private void begin(long newProducerId, short newEpoch) {
        producerId = newProducerId;
        epoch = newEpoch;
        needsEpoch = false;
        sequences.clear();
    }

    private Future<?> transact() {
        transactionBeganMs = workload.nowMs();
        Future<Errors> written = Future.succeededFuture(Errors.NONE);
        for (int i = client.random.nextInt(3); i >= 0; i--) {
            TopicPartition partition = client.pick(Plan.partitions(Plan.EVENTS));
            written = then(then(written, () -> addPartition(partition)), () -> write(partition));
        }
        long offset = client.random.nextInt(3) == 0 ? ++lastOffset : -1;
        if (offset >= 0) {
            written = then(then(written, this::addOffsets), () -> commitOffset(offset));
        }
        // The pause lets faults begin between the records and their markers.
        return written.compose(
                        error -> workload.scheduler().sleep(client.pauseMs()).map(error))
                .compose(error -> end(error == Errors.NONE))
                .onSuccess(outcome -> record(outcome, offset));
    }

    /** Without an epoch for each transaction, a delayed request could join the next one. So only one attempt is safe. */
    private Future<Errors> then(Future<Errors> previous, Supplier<Future<Errors>> request) {
        Supplier<Future<Errors>> attempt = () -> Client.orNetworkError(request.get())
                .map(error ->
                        error == Errors.NETWORK_EXCEPTION && !hasOwnEpochs ? Errors.TRANSACTION_ABORTABLE : error);
        return previous.compose(error -> error != Errors.NONE
                        ? previous
                        : client.retry(20, attempt).onSuccess(this::checkFencing))
                .onSuccess(error -> {
                    if (error == Errors.NONE) {
                        workload.onStep(activity);
                    } else {
                        workload.count(FAILED);
                        workload.scheduler().log("TRANSACTION " + transactionalId + " gets " + error);
                    }
                });
    }

    /** An InitProducerId without a response may still arrive, and so explains one fencing. */
    private void checkFencing(Errors error) {
        if (FENCINGS.contains(error)
                && workload.nowMs() - transactionBeganMs < MIN_TIMEOUT_MS
                && ++fencingsByLostRequests > client.unanswered(ApiKeys.INIT_PRODUCER_ID)) {
            workload.scheduler()
                    .violation("FALSE_FENCING: " + transactionalId + " got " + error + " in epoch " + epoch);
        }
    }

    private Future<Errors> addPartition(TopicPartition partition) {
        if (hasOwnEpochs) {
            return Future.succeededFuture(Errors.NONE);
        }
        AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(transactionalId)
                .setV3AndBelowProducerId(producerId)
                .setV3AndBelowProducerEpoch(epoch);
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(partition.partition())));
        return this.<AddPartitionsToTxnResponseData>errorOf(request, 3, response -> response.resultsByTopicV3AndBelow()
                .find(partition.topic())
                .resultsByPartition()
                .find(partition.partition())
                .partitionErrorCode());
    }

    private Future<Errors> write(TopicPartition partition) {
        boolean isRetry = !sends.isEmpty() && sends.getLast().offset() == Long.MIN_VALUE;
        long value = isRetry ? sends.removeLast().value() : workload.newValue();
        sends.add(send(partition, value, Long.MIN_VALUE));
        MemoryRecords batch = MemoryRecords.withTransactionalRecords(
                Compression.NONE,
                producerId,
                epoch,
                sequences.getOrDefault(partition, 0),
                workload.record(value, client.random));
        return client.produce(partition, batch, -1, transactionalId, hasOwnEpochs ? 12 : 11)
                .map(response -> {
                    if (response.errorCode() == 0) {
                        sequences.merge(partition, 1, Integer::sum);
                        sends.set(sends.size() - 1, send(partition, value, response.baseOffset()));
                        workload.onAcknowledged(partition, response.baseOffset() + 1);
                    }
                    return Errors.forCode(response.errorCode());
                });
    }

    private Operation.Send send(TopicPartition partition, long value, long offset) {
        return new Operation.Send(client.id, value, partition, value, workload.nowMs(), 0, Outcome.UNKNOWN, offset, "");
    }

    private Future<Errors> addOffsets() {
        AddOffsetsToTxnRequestData request = new AddOffsetsToTxnRequestData()
                .setTransactionalId(transactionalId)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setGroupId(group);
        return hasOwnEpochs
                ? Future.succeededFuture(Errors.NONE)
                : errorOf(request, 3, AddOffsetsToTxnResponseData::errorCode);
    }

    private Future<Errors> commitOffset(long offset) {
        TxnOffsetCommitRequestData request = new TxnOffsetCommitRequestData()
                .setTransactionalId(transactionalId)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setGroupId(group)
                .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                        .setName(SOURCE.topic())
                        .setPartitions(List.of(new TxnOffsetCommitRequestPartition()
                                .setPartitionIndex(SOURCE.partition())
                                .setCommittedOffset(offset)))));
        ToIntFunction<TxnOffsetCommitResponseData> error =
                response -> response.topics().getFirst().partitions().getFirst().errorCode();
        return client.sendToCoordinator(CoordinatorType.GROUP, group, request, hasOwnEpochs ? 5 : 4, error)
                .map(response -> Errors.forCode((short) error.applyAsInt(response)));
    }

    private Future<Outcome> end(boolean isComplete) {
        if (!isComplete || client.random.nextInt(20) == 0) {
            needsEpoch = true;
            return Future.succeededFuture(Outcome.FAILED);
        }
        boolean commits = client.random.nextInt(5) > 0;
        EndTxnRequestData request = new EndTxnRequestData()
                .setTransactionalId(transactionalId)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setCommitted(commits);
        Supplier<Future<Errors>> attempt = () -> ask(request, hasOwnEpochs ? 5 : 4, EndTxnResponseData::errorCode)
                .map(response -> {
                    if (response.errorCode() == 0 && hasOwnEpochs) {
                        begin(response.producerId(), response.producerEpoch());
                    }
                    return Errors.forCode(response.errorCode());
                });
        return then(Future.succeededFuture(Errors.NONE), attempt).map(error -> {
            needsEpoch = error != Errors.NONE;
            return !commits ? Outcome.FAILED : error == Errors.NONE ? Outcome.OK : Outcome.UNKNOWN;
        });
    }

    private void record(Outcome outcome, long offset) {
        long nowMs = workload.nowMs();
        for (Operation.Send it : sends) {
            workload.add(new Operation.Send(
                    it.producer(),
                    it.sequence(),
                    it.partition(),
                    it.value(),
                    it.beganMs(),
                    nowMs,
                    outcome,
                    Math.max(-1, it.offset()),
                    outcome == Outcome.FAILED ? "aborted" : ""));
        }
        workload.add(new Operation.Transaction(
                client.id,
                nowMs,
                outcome,
                sends.stream().map(Operation.Send::value).toList()));
        workload.scheduler()
                .log("TRANSACTION " + transactionalId + " " + outcome + " "
                        + sends.stream()
                                .map(it -> it.partition() + "@" + Math.max(-1, it.offset()))
                                .toList());
        sends.clear();
        if (offset >= 0) {
            workload.add(new Operation.Commit(client.id, group, SOURCE, offset, nowMs, outcome));
            if (outcome == Outcome.FAILED) {
                abortedOffsets.add(offset);
            }
        }
        if (outcome == Outcome.OK) {
            workload.onSuccess(activity);
        }
    }

    private Future<?> checkOffset() {
        long beganMs = workload.nowMs() + 1; // the commit before it has ended
        return client.committedOffset(group, SOURCE).onSuccess(offset -> {
            workload.onStep(activity);
            workload.add(new Operation.Committed(group, SOURCE, offset, beganMs));
            if (abortedOffsets.contains(offset)) {
                workload.scheduler().violation("group " + group + " has the aborted offset " + offset);
            }
        });
    }

    private <R> Future<R> ask(ApiMessage request, int version, ToIntFunction<R> errorCode) {
        return client.sendToCoordinator(CoordinatorType.TRANSACTION, transactionalId, request, version, errorCode);
    }

    private <R> Future<Errors> errorOf(ApiMessage request, int version, ToIntFunction<R> errorCode) {
        return ask(request, version, errorCode).map(response -> Errors.forCode((short) errorCode.applyAsInt(response)));
    }
}
