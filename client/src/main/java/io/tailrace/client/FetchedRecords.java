// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.internal.consume.TypedRecords;
import io.tailrace.client.internal.records.PackedRecords;
import io.tailrace.client.internal.records.RawRecords;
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
 * The records of one partition in a fetch response, without aborted ones. This class is for code that sends its own
 * fetch requests. It does no I/O.
 *
 * @param nextOffset the offset of the next fetch. It skips markers and aborted records that follow the last record
 */
public record FetchedRecords(List<ConsumerRecord<byte[], byte[]>> records, long nextOffset) {

    private static final TypedRecords<byte[], byte[]> BYTES =
            new TypedRecords<>(new ByteArrayDeserializer(), new ByteArrayDeserializer(), null);

    /** An aborted transaction, and the offset of its first record. */
    public record Aborted(long producerId, long firstOffset) {}

    /**
     * Reads the batches of a response. Records before the requested offset are left out.
     *
     * @param aborted the aborted transactions that the response lists
     * @throws org.apache.kafka.common.errors.CorruptRecordException if a batch is corrupt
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
