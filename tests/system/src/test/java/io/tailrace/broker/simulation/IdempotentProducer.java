// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.chaos.Operation;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Writes one partition with {@code acks=all} and several batches in flight. It retries each batch until it succeeds. */
final class IdempotentProducer {

    private static final int MAX_IN_FLIGHT = 5;

    private record Pending(int sequence, List<Long> values, MemoryRecords batch, long beganMs) {}

    private final Workload workload;
    private final Client client;
    private final TopicPartition partition;
    private final String activity;
    private final List<Pending> pending = new ArrayList<>();
    private long producerId = -1;
    private int nextSequence;

    IdempotentProducer(Workload workload, Client client, TopicPartition partition) {
        this.workload = workload;
        this.client = client;
        this.partition = partition;
        this.activity = "writes to " + partition;
        workload.expect(activity);
    }

    Future<?> run() {
        return client.repeat(() -> workload.isRunning() || !pending.isEmpty(), () -> producerId < 0 ? init() : send());
    }

    private Future<?> init() {
        return client.<InitProducerIdResponseData>sendToAnyNode(
                        new InitProducerIdRequestData().setTransactionalId(null), 4)
                .onSuccess(response -> producerId = response.errorCode() == 0 ? response.producerId() : -1);
    }

    private Future<?> send() {
        if (pending.isEmpty()) {
            int batches = client.random.nextInt(3) == 0 ? 1 + client.random.nextInt(MAX_IN_FLIGHT) : 1;
            IntStream.range(0, batches).forEach(batch -> pending.add(newBatch()));
        }
        return client.findLeader(partition)
                .compose(found -> Future.join(
                        List.copyOf(pending).stream().map(this::send).toList()));
    }

    private Pending newBatch() {
        List<Long> values = LongStream.generate(workload::newValue)
                .limit(1 + client.random.nextInt(workload.maxBatchRecords()))
                .boxed()
                .toList();
        SimpleRecord[] records =
                values.stream().map(it -> workload.record(it, client.random)).toArray(SimpleRecord[]::new);
        MemoryRecords batch =
                MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, (short) 0, nextSequence, records);
        Pending created = new Pending(nextSequence, values, batch, workload.nowMs());
        nextSequence += values.size();
        return created;
    }

    private Future<?> send(Pending batch) {
        return client.produce(partition, batch.batch, -1, null, 11).map(response -> {
            Errors error = Errors.forCode(response.errorCode());
            boolean followsFailure = error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER && !batch.equals(pending.getFirst());
            if (error == Errors.NONE || error == Errors.DUPLICATE_SEQUENCE_NUMBER) {
                onAcknowledged(batch, response.baseOffset());
            } else if (!Client.isRetriable(error) && !followsFailure) {
                workload.scheduler()
                        .violation("producer " + client.id + " got " + error + " for sequence " + batch.sequence
                                + " of " + partition + ": " + response.errorMessage());
            }
            return error;
        });
    }

    /** @param baseOffset -1 if the leader knows only that it has the batch */
    private void onAcknowledged(Pending batch, long baseOffset) {
        pending.removeIf(it -> it.sequence == batch.sequence);
        for (int i = 0; i < batch.values.size(); i++) {
            long offset = baseOffset < 0 ? -1 : baseOffset + i;
            workload.onAcknowledged(partition, offset + 1);
            workload.add(new Operation.Send(
                    client.id,
                    batch.sequence + i,
                    partition,
                    batch.values.get(i),
                    batch.beganMs,
                    workload.nowMs(),
                    Operation.Outcome.OK,
                    offset,
                    ""));
        }
        workload.onSuccess(activity);
    }
}
