// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.schedule;

import io.tailrace.cluster.bus.Append;
import io.tailrace.log.LogConfig;
import io.tailrace.log.append.DecompressionLimits;
import io.tailrace.protocol.record.BatchChecks;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.BatchVerdict;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.schedule.DueTime;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.DefaultRecord;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/** The checks of a batch that a client writes to a scheduling topic. */
public final class ScheduleRules {
    static final int MAX_KEY_BYTES = 4_096;

    /** A node with the smallest heap cannot load a larger record into its store, and would stop there for good. */
    private static final int MAX_RECORD_BYTES = 8 << 20;

    /** Bounds the time for which one batch holds its shard. */
    private static final int MAX_DECOMPRESSED_BYTES = 32 << 20;

    private ScheduleRules() {}

    /**
     * Returns the result for an invalid batch, or null. A damaged batch passes, because the log reports that.
     *
     * @param target the configuration of the topic that will get the records
     * @param keys receives the key of each valid record
     */
    public static Append.@Nullable Result rejection(
            ByteBuffer bytes, LogConfig target, long wallMs, Consumer<ByteBuffer> keys) {
        if (BatchChecks.framing(bytes, bytes.position(), bytes.limit()) != BatchVerdict.VALID) {
            return null;
        }
        RecordBatchView batch = new RecordBatchView().at(bytes, bytes.position());
        if (BatchChecks.produced(batch) != BatchVerdict.VALID || batch.isControl()) {
            return null;
        }
        int index = 0;
        long totalBytes = 0;
        try (CloseableIterator<Record> records = DecompressionLimits.DEFAULT.records(batch)) {
            for (; records.hasNext(); index++) {
                Record record = records.next();
                totalBytes += record.sizeInBytes();
                if (totalBytes > MAX_DECOMPRESSED_BYTES) {
                    return Append.Result.refused(
                            Errors.MESSAGE_TOO_LARGE,
                            "A batch of schedules may decompress to at most " + MAX_DECOMPRESSED_BYTES + " bytes.");
                }
                check(record, target, wallMs);
                keys.accept(record.key());
            }
            return null;
        } catch (IllegalArgumentException | KafkaException invalid) {
            String message = "The record cannot be scheduled: " + invalid.getMessage();
            return new Append.Result(
                    Errors.INVALID_RECORD, -1, -1, -1, List.of(new Append.RecordError(index, message)), message);
        }
    }

    private static void check(Record record, LogConfig target, long wallMs) {
        if (!record.hasKey()) {
            throw new IllegalArgumentException(
                    "it has no key, which this compacted topic needs to identify a schedule");
        }
        if (record.keySize() == 0 || record.keySize() > MAX_KEY_BYTES) {
            throw new IllegalArgumentException(
                    "its key must have 1 to " + MAX_KEY_BYTES + " bytes, not " + record.keySize());
        }
        if (Intent.isKey(record.key())) {
            throw new IllegalArgumentException("the key " + Intent.KEY + " is reserved");
        }
        if (record.sizeInBytes() > MAX_RECORD_BYTES) {
            throw new IllegalArgumentException("it has " + record.sizeInBytes()
                    + " bytes without compression, and the limit is " + MAX_RECORD_BYTES);
        }
        if (!record.hasValue()) {
            return;
        }
        DueTime.check(record.headers(), wallMs);
        refusal(record.sizeInBytes(), target).ifPresent(cause -> {
            throw new IllegalArgumentException(cause);
        });
    }

    /** Returns why the target refuses a waiting record. Its limit may have changed since the write, or it did not exist. */
    public static Optional<String> refusal(SimpleRecord record, LogConfig target) {
        // This is the size at the start of a batch, so it is never above the one that the write was checked with.
        return refusal(DefaultRecord.sizeInBytes(0, 0, record.key(), record.value(), record.headers()), target);
    }

    private static Optional<String> refusal(int sizeBytes, LogConfig target) {
        int maxBytes = Math.min(maxRecordsBytes(target), target.records().maxDecompressedRecordBytes());
        return sizeBytes <= maxBytes
                ? Optional.empty()
                : Optional.of("it has " + sizeBytes + " bytes without compression, and the target accepts " + maxBytes
                        + "; see its max.message.bytes");
    }

    /** Returns the size of the uncompressed records that fit into one batch of a topic. */
    public static int maxRecordsBytes(LogConfig topic) {
        int bytes = Math.min(topic.records().maxBatchBytes(), topic.segments().segmentBytes());
        // A codec enlarges random bytes a little.
        int codecBytes = topic.compression().isProducer() ? 0 : 64 + bytes / 256;
        return bytes - BatchLayout.HEADER_BYTES - codecBytes;
    }
}
