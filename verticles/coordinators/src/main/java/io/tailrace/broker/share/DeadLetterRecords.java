// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.share.DeadLetterRange;
import io.tailrace.cluster.share.ShareKey;
import io.tailrace.log.append.DecompressionLimits;
import io.tailrace.protocol.record.RecordBatchView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.CloseableIterator;

/**
 * Builds the records for a dead letter topic: copies of the failed records, with Kafka's headers that name their origin
 * (KIP-1191). It reads files, so it runs on a worker thread.
 *
 * <p>A letter has the current time, because retention would delete the letter of an old record at once.
 *
 * @param copy true if key, value and headers are kept
 * @param deliveryLimit a record with this many deliveries is reported as exhausted, not as rejected
 */
record DeadLetterRecords(ShareKey origin, String topic, boolean copy, int deliveryLimit) {

    private static final String PREFIX = "__dlq.errors.";
    private static final String TOPIC = PREFIX + "topic";
    private static final String PARTITION = PREFIX + "partition";
    private static final String OFFSET = PREFIX + "offset";
    private static final String GROUP = PREFIX + "group";

    /** A batch is closed at this size, which is well below the default {@code max.message.bytes}. */
    private static final long BATCH_BYTES = 256 * 1024;

    /**
     * The dead letters for the first of the records that need one.
     *
     * @param upTo the last source offset that was examined; all records up to it are covered
     */
    record Letters(List<SimpleRecord> records, long upTo) {}

    /**
     * Builds dead letters from the source records in the result of a read.
     *
     * @param due the offset ranges that need a dead letter, in order
     * @param maxLetters the maximum number of letters to return
     */
    Letters letters(Read.Result found, List<DeadLetterRange> due, int maxLetters) {
        List<SimpleRecord> letters = new ArrayList<>();
        long bytes = 0;
        long upTo = -1;
        RecordBatchView batch =
                new RecordBatchView().over(SlicedBatches.all(found.records()).buffer());
        while (batch.next()) {
            boolean isDue = due.stream()
                    .anyMatch(range -> range.first() <= batch.lastOffset() && batch.baseOffset() <= range.last());
            if (isDue && !batch.isControl()) {
                try (CloseableIterator<Record> records = DecompressionLimits.DEFAULT.records(batch)) {
                    while (records.hasNext()) {
                        Record record = records.next();
                        for (DeadLetterRange range : due) {
                            if (range.first() <= record.offset() && record.offset() <= range.last()) {
                                letters.add(letter(record, range.deliveries()));
                                bytes += record.sizeInBytes();
                            }
                        }
                        upTo = record.offset();
                        if (letters.size() >= maxLetters || bytes >= BATCH_BYTES) {
                            return new Letters(letters, upTo);
                        }
                    }
                } catch (KafkaException unreadable) {
                    // The batch is malformed or too large to read. Its records still get dead letters, with only the
                    // headers that name their origin.
                    for (DeadLetterRange range : due) {
                        long first = Math.max(range.first(), Math.max(upTo + 1, batch.baseOffset()));
                        for (long offset = first; offset <= Math.min(range.last(), batch.lastOffset()); offset++) {
                            letters.add(new SimpleRecord(
                                    System.currentTimeMillis(),
                                    (byte[]) null,
                                    null,
                                    headers(List.of(), offset, batch.maxTimestamp(), range.deliveries())));
                            if (letters.size() >= maxLetters) {
                                return new Letters(letters, offset);
                            }
                        }
                    }
                }
            }
            upTo = batch.lastOffset();
        }
        return new Letters(letters, upTo);
    }

    private SimpleRecord letter(Record record, int deliveries) {
        return new SimpleRecord(
                System.currentTimeMillis(),
                copy ? Utils.toNullableArray(record.key()) : null,
                copy ? Utils.toNullableArray(record.value()) : null,
                headers(copy ? List.of(record.headers()) : List.of(), record.offset(), record.timestamp(), deliveries));
    }

    private Header[] headers(List<Header> copied, long offset, long timestamp, int deliveries) {
        List<Header> headers = new ArrayList<>(copied);
        add(headers, TOPIC, topic);
        add(headers, PARTITION, String.valueOf(origin.partition()));
        add(headers, OFFSET, String.valueOf(offset));
        add(headers, PREFIX + "timestamp", String.valueOf(timestamp));
        add(headers, GROUP, origin.groupId());
        add(headers, PREFIX + "delivery.count", String.valueOf(deliveries));
        add(
                headers,
                PREFIX + "message",
                deliveries >= deliveryLimit
                        ? "Offset delivery count exceeded the threshold."
                        : "Offset rejected by client.");
        return headers.toArray(Header[]::new);
    }

    private static void add(List<Header> headers, String name, String value) {
        headers.add(new RecordHeader(name, value.getBytes(UTF_8)));
    }

    /** Returns the letter without its value, for a topic whose size limit it exceeds. */
    static SimpleRecord withoutValue(SimpleRecord letter) {
        return new SimpleRecord(letter.timestamp(), Utils.toNullableArray(letter.key()), null, letter.headers());
    }

    /**
     * Scans a batch of the dead letter topic, and returns the source offsets of the letters that this group wrote for
     * this partition. The offsets are text, as in the headers.
     */
    Set<String> offsetsIn(RecordBatchView batch) {
        Set<String> offsets = new HashSet<>();
        try (CloseableIterator<Record> records = DecompressionLimits.DEFAULT.records(batch)) {
            while (records.hasNext()) {
                Header[] headers = records.next().headers();
                if (topic.equals(last(headers, TOPIC))
                        && String.valueOf(origin.partition()).equals(last(headers, PARTITION))
                        && origin.groupId().equals(last(headers, GROUP))) {
                    offsets.add(last(headers, OFFSET));
                }
            }
        } catch (KafkaException unreadable) {
            // Skip the batch. It is from another producer, because our dead letters are always readable.
        }
        return offsets;
    }

    /**
     * Returns the value of the last header with this name. A record that was dead-lettered twice has two sets of
     * headers, and the newer one comes last.
     */
    private static String last(Header[] headers, String name) {
        for (int i = headers.length - 1; i >= 0; i--) {
            if (headers[i].key().equals(name)) {
                return headers[i].value() == null ? "" : new String(headers[i].value(), UTF_8);
            }
        }
        return "";
    }
}
