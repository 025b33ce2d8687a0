// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * The records that a broker sent for one partition, without aborted ones. For code that sends its own fetch requests. Pure.
 *
 * @param nextOffset to fetch from next; greater than that of the last record where markers or aborted records come after it
 */
public record FetchedRecords(List<ConsumerRecord<byte[], byte[]>> records, long nextOffset) {

    private static final TypedRecords<byte[], byte[]> BYTES =
            new TypedRecords<>(new ByteArrayDeserializer(), new ByteArrayDeserializer(), null);

    /** A transaction of which nothing counts, from this offset on. */
    public record Aborted(long producerId, long firstOffset) {}

    /**
     * Reads batches, of which the first may begin before the offset that was asked for.
     *
     * @param aborted transactions of which records may be among these; empty if there are none
     * @throws org.apache.kafka.common.errors.CorruptRecordException if a batch is damaged
     */
    public static FetchedRecords read(
            TopicPartition partition, long offset, ByteBuffer batches, List<Aborted> aborted) {
        PackedRecords packed = new PackedRecords(
                partition,
                offset,
                Long.MAX_VALUE,
                MemoryRecords.readableRecords(batches),
                aborted.stream()
                        .map(one -> new AbortedTransaction()
                                .setProducerId(one.producerId())
                                .setFirstOffset(one.firstOffset()))
                        .toList());
        List<RawRecords> unpacked = new ArrayList<>();
        try {
            while (packed.hasMore()) {
                packed.unpack(Integer.MAX_VALUE, unpacked);
            }
        } finally {
            packed.close();
        }
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (RawRecords some : unpacked) {
            for (Record one : some.all()) {
                ConsumerRecord<byte[], byte[]> record = BYTES.read(some.origin(), one);
                if (record != null) {
                    records.add(record);
                }
            }
        }
        return new FetchedRecords(List.copyOf(records), packed.nextOffset());
    }
}
