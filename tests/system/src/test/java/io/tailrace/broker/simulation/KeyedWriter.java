// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Overwrites and deletes a few keys of one partition. It also writes keys once, and later deletes them for good. A compacted
 * topic must keep the last value of each key, and no value of a deleted one.
 */
final class KeyedWriter implements CheckingClient {

    private static final int KEYS = 6;
    private static final int VALUE_BYTES = 200;

    /** How many of the keys that are written once exist at a time. */
    private static final int PASSING_KEYS = 2;

    private static final long TOMBSTONE = -1;

    /** @param value may be {@link #TOMBSTONE} */
    private record Version(long offset, long value) {}

    private final Workload workload;
    private final Client client;
    private final TopicPartition partition;
    private final Map<Integer, Version> acknowledged = new TreeMap<>();

    /** The keys with a tombstone whose outcome is unknown. */
    private final Set<Integer> maybeDeleted = new HashSet<>();

    private int oldestPassingKey = KEYS;
    private int nextPassingKey = KEYS;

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
        if (client.random.nextInt(4) == 0) {
            return nextPassingKey - oldestPassingKey < PASSING_KEYS
                    ? write(nextPassingKey++, workload.newValue())
                    : write(oldestPassingKey, TOMBSTONE)
                            .onSuccess(response -> oldestPassingKey += response.errorCode() == 0 ? 1 : 0);
        }
        // Some keys are so rare that their last record goes through several compactions.
        int key = Math.min(KEYS - 1, Integer.numberOfTrailingZeros(client.random.nextInt()));
        return write(key, client.random.nextInt(10) == 0 ? TOMBSTONE : workload.newValue());
    }

    private Future<PartitionProduceResponse> write(int key, long value) {
        SimpleRecord record = new SimpleRecord(
                workload.timestampMs(client.random),
                ByteBuffer.allocate(Integer.BYTES).putInt(key).array(),
                value == TOMBSTONE
                        ? null
                        : ByteBuffer.allocate(VALUE_BYTES).putLong(value).array());
        return client.produce(partition, MemoryRecords.withRecords(Compression.NONE, record), -1, null, 11)
                .andThen(result -> {
                    if (result.succeeded() && result.result().errorCode() == 0) {
                        PartitionProduceResponse response = result.result();
                        workload.onAcknowledged(partition, response.baseOffset() + 1);
                        acknowledged.put(key, new Version(response.baseOffset(), value));
                        workload.onSuccess("writes to " + partition);
                    } else if (value == TOMBSTONE) {
                        maybeDeleted.add(key);
                    }
                });
    }

    @Override
    public Future<?> verify() {
        if (!partition.topic().equals(Plan.TABLE)) {
            return Future.succeededFuture();
        }
        Map<Integer, Version> read = new TreeMap<>();
        PartitionConsumer consumer = new PartitionConsumer(
                client,
                partition,
                record -> read.put(
                        record.key().getInt(),
                        new Version(
                                record.offset(),
                                record.hasValue() ? record.value().getLong() : TOMBSTONE)));
        return client.repeat(() -> !consumer.hasReached(workload.acknowledgedEnd(partition)), consumer::poll)
                .onSuccess(done -> acknowledged.forEach((key, version) -> check(key, version, read.get(key))));
    }

    /** A write without a response may have come later than the acknowledged one, and a tombstone may have expired. */
    private void check(int key, Version version, Version found) {
        boolean isDeleted = version.value == TOMBSTONE;
        if (found == null
                ? !isDeleted && !maybeDeleted.contains(key)
                : found.offset <= version.offset && !found.equals(version)) {
            workload.scheduler()
                    .violation((isDeleted ? "REVIVED_KEY" : "LOST_KEY") + ": key " + key + " has " + found + ", not "
                            + version);
        }
    }
}
