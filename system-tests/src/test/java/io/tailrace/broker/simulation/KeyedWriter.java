// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Overwrites and deletes a few keys of one partition. A compacted topic must keep the last record of each. */
final class KeyedWriter implements CheckingClient {

    private static final int KEYS = 6;
    private static final int VALUE_BYTES = 200;

    /** @param value -1 for a tombstone */
    private record Version(long offset, long value) {}

    private final Workload workload;
    private final Client client;
    private final TopicPartition partition;
    private final Map<Byte, Version> acknowledged = new TreeMap<>();

    KeyedWriter(Workload workload, Client client, String topic) {
        this.workload = workload;
        this.client = client;
        this.partition = new TopicPartition(topic, 0);
        workload.expect("writes to " + partition);
    }

    @Override
    public Future<?> run() {
        return client.repeat(workload::isRunning, this::write);
    }

    private Future<?> write() {
        // Some keys are so rare that their last record goes through several compactions.
        byte key = (byte) Math.min(KEYS - 1, Integer.numberOfTrailingZeros(client.random.nextInt()));
        long value = client.random.nextInt(10) == 0 ? -1 : workload.newValue();
        SimpleRecord record = new SimpleRecord(
                workload.timestampMs(client.random),
                new byte[] {key},
                value < 0
                        ? null
                        : ByteBuffer.allocate(VALUE_BYTES).putLong(value).array());
        return client.produce(partition, MemoryRecords.withRecords(Compression.NONE, record), -1, null, 11)
                .onSuccess(response -> {
                    if (response.errorCode() == 0) {
                        workload.onAcknowledged(partition, response.baseOffset() + 1);
                        acknowledged.put(key, new Version(response.baseOffset(), value));
                        workload.onSuccess("writes to " + partition);
                    }
                });
    }

    @Override
    public Future<?> verify() {
        if (!partition.topic().equals(Plan.TABLE)) {
            return Future.succeededFuture();
        }
        Map<Byte, Version> read = new TreeMap<>();
        PartitionConsumer consumer = new PartitionConsumer(
                client,
                partition,
                record -> read.put(
                        record.key().get(),
                        new Version(
                                record.offset(),
                                record.hasValue() ? record.value().getLong() : -1)));
        return client.repeat(() -> !consumer.hasReached(workload.acknowledgedEnd(partition)), consumer::poll)
                .onSuccess(done -> acknowledged.forEach((key, version) -> {
                    Version found = read.get(key);
                    // A write without a response may have come later.
                    if (found == null || (found.offset <= version.offset && !found.equals(version))) {
                        workload.scheduler().violation("LOST_KEY: key " + key + " has " + found + ", not " + version);
                    }
                }));
    }
}
