// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A producer without idempotence. It sends each record until it is acknowledged, and expects it in the log once. */
final class PlainProducer {

    static final String RETRIES = "retries without idempotence";

    /** Short, so that most changes of leader meet a request in flight. */
    private static final int MAX_PAUSE_MS = 20;

    private final SimCluster cluster;
    private final Workload workload;
    private final Client client;
    private final TopicPartition partition;
    private final int acks;
    private final List<Long> acknowledged = new ArrayList<>();
    private final Promise<Void> stopped = Promise.promise();

    PlainProducer(SimCluster cluster, Workload workload, TopicPartition partition, int acks) {
        this.cluster = cluster;
        this.workload = workload;
        this.client = new Client(cluster);
        this.partition = partition;
        this.acks = acks;
    }

    /** Writes while the condition holds. Completes when the last record is acknowledged. */
    Future<Void> run(BooleanSupplier condition) {
        send(workload.newValue(), condition);
        return stopped.future();
    }

    private void send(long value, BooleanSupplier condition) {
        byte[] bytes = ByteBuffer.allocate(Long.BYTES).putLong(value).array();
        MemoryRecords batch =
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(cluster.scheduler.wallClockMs(), bytes));
        client.produce(partition, batch, acks, null, 11).onComplete(response -> {
            long pauseMs = 1L + client.random.nextInt(MAX_PAUSE_MS);
            if (response.failed() || response.result().errorCode() != Errors.NONE.code()) {
                cluster.count(RETRIES);
                cluster.scheduler.afterMs(pauseMs, () -> send(value, condition));
                return;
            }
            acknowledged.add(value);
            if (acks != 1) {
                workload.onAcknowledged(partition, response.result().baseOffset() + 1);
            }
            if (condition.getAsBoolean()) {
                cluster.scheduler.afterMs(pauseMs, () -> send(workload.newValue(), condition));
            } else {
                stopped.complete();
            }
        });
    }

    /** Reads the partition, and reports lost and repeated records. Call this when its whole log is committed. */
    Future<?> verify() {
        Map<Long, Integer> copies = new HashMap<>();
        PartitionConsumer consumer = new PartitionConsumer(
                client, partition, record -> copies.merge(record.value().getLong(), 1, Integer::sum));
        return client.repeat(() -> !consumer.hasReached(cluster.oracle.committedEnd(partition)), consumer::poll)
                .onSuccess(read -> {
                    requireNone(
                            "LOST_RECORDS",
                            acknowledged.stream()
                                    .filter(it -> !copies.containsKey(it))
                                    .toList());
                    requireNone(
                            "DUPLICATE_RECORDS",
                            acknowledged.stream()
                                    .filter(it -> copies.getOrDefault(it, 0) > 1)
                                    .toList());
                });
    }

    private void requireNone(String rule, List<Long> values) {
        cluster.oracle.require(
                values.isEmpty(),
                () -> rule + ": " + values.size() + " of " + acknowledged.size() + " records with acks=" + acks + " in "
                        + partition + ", first " + values.getFirst());
    }
}
