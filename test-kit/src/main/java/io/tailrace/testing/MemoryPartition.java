// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import io.tailrace.cluster.bus.Append;
import io.tailrace.log.AppendOrigin;
import io.tailrace.log.LogConfig;
import io.tailrace.log.append.AppendPreparation;
import io.tailrace.log.append.AppendTerms;
import io.tailrace.log.append.DecompressionLimits;
import io.tailrace.log.append.PreparedAppend;
import io.tailrace.log.producer.CompletedTransaction;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.producer.ProducerStates;
import io.tailrace.log.producer.ProducerVerdict;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** One partition in memory. It validates batches, producers and transactions with the code of the real log. */
final class MemoryPartition {

    /**
     * @param baseOffset the offset of the first record; -1 after an error
     * @param logAppendTimeMs -1 if the producer's timestamps are kept
     */
    record Appended(Errors error, String message, long baseOffset, long logAppendTimeMs) {

        static Appended rejected(Errors error, String message) {
            return new Appended(error, message, -1, -1);
        }
    }

    /** @param aborted the transactions that a read_committed consumer must skip */
    record Found(MemoryRecords records, List<CompletedTransaction> aborted) {}

    private final ProducerStates producers = new ProducerStates(ProducerLimits.DEFAULT);
    private final NavigableMap<Long, ByteBuffer> byLastOffset = new TreeMap<>();
    private final List<CompletedTransaction> aborted = new ArrayList<>();
    private final AppendPreparation preparation = new AppendPreparation(DecompressionLimits.DEFAULT);
    private LogConfig config = LogConfig.DEFAULT;
    private long startOffset;
    private long endOffset;

    /** Null unless the topic is a scheduling topic. */
    private final @Nullable MemorySchedules schedules;

    MemoryPartition(@Nullable MemorySchedules schedules) {
        this.schedules = schedules;
    }

    void deliverDue(BrokerLock broker) {
        if (schedules != null) {
            schedules.deliverDue(this, broker);
        }
    }

    /** Appends a record of the broker itself. Returns false if the topic rejects it. */
    boolean appendOwn(ByteBuffer key, @Nullable ByteBuffer value, Header[] headers, long nowMs) {
        MemoryRecords batch = MemoryRecords.withRecords(
                Compression.NONE, new SimpleRecord(System.currentTimeMillis(), key, value, headers));
        return append(batch.buffer(), AppendOrigin.COORDINATOR, TransactionTerms.NONE, nowMs)
                        .error()
                == Errors.NONE;
    }

    TimestampType timestampType() {
        return config.records().timestampType();
    }

    void configure(LogConfig config) {
        this.config = config;
    }

    /** Appends one batch of a producer or a coordinator, after the checks of the real log. */
    Appended append(ByteBuffer bytes, AppendOrigin origin, TransactionTerms terms, long nowMs) {
        ByteBuffer own = ByteBuffer.allocate(bytes.remaining());
        own.put(bytes.duplicate()).flip();
        Append.Result invalid =
                schedules != null && origin.isProducer() ? schedules.rejection(own, System.currentTimeMillis()) : null;
        if (invalid != null) {
            return Appended.rejected(invalid.error(), String.valueOf(invalid.message()));
        }
        // Producers take their timestamps from the real clock, which the broker's time does not follow.
        PreparedAppend prepared =
                preparation.prepare(own, new AppendTerms(config, origin, endOffset, 0, System.currentTimeMillis()));
        if (prepared instanceof PreparedAppend.Rejected rejected) {
            ProducerVerdict.Duplicate original = producers.findOriginal(own, origin);
            return original != null
                    ? new Appended(Errors.NONE, "", original.firstOffset(), -1)
                    : Appended.rejected(rejected.error(), rejected.message());
        }
        PreparedAppend.Ready ready = (PreparedAppend.Ready) prepared;
        RecordBatchView batch =
                new RecordBatchView().at(ready.batches(), ready.batches().position());
        ProducerVerdict verdict = producers.check(batch, origin, terms);
        if (verdict instanceof ProducerVerdict.Refused refused) {
            return Appended.rejected(refused.error(), refused.message());
        }
        if (verdict instanceof ProducerVerdict.Duplicate duplicate) {
            return new Appended(Errors.NONE, "", duplicate.firstOffset(), -1);
        }
        append(batch, nowMs);
        return new Appended(Errors.NONE, "", ready.firstOffset(), ready.logAppendTimeMs());
    }

    private void append(RecordBatchView batch, long nowMs) {
        byLastOffset.put(batch.lastOffset(), batch.slice());
        endOffset = batch.nextOffset();
        if (schedules != null) {
            schedules.onAppended(batch.baseOffset(), nowMs);
        }
        CompletedTransaction ended = producers.append(batch, nowMs);
        if (ended != null) {
            if (ended.aborted()) {
                aborted.add(ended);
            }
            producers.complete(ended);
        }
        producers.onHighWatermark(endOffset);
    }

    long startOffset() {
        return startOffset;
    }

    long endOffset() {
        return endOffset;
    }

    /** Returns the last stable offset for read_committed consumers, and the end offset for others. */
    long endFor(boolean isCommittedOnly) {
        return isCommittedOnly ? producers.lastStableOffset(endOffset) : endOffset;
    }

    /** Deletes the records below an offset. */
    void deleteBefore(long offset) {
        startOffset = offset;
        byLastOffset.headMap(offset, false).clear();
    }

    /** Reads whole batches, starting with the one that contains the offset. The first batch may exceed the limit. */
    Found read(long offset, int maxBytes, boolean isCommittedOnly) {
        long end = endFor(isCommittedOnly);
        List<ByteBuffer> found = new ArrayList<>();
        int bytes = 0;
        long next = offset;
        for (ByteBuffer batch : byLastOffset.tailMap(offset, true).values()) {
            RecordBatchView view = new RecordBatchView().at(batch, 0);
            boolean fits = found.isEmpty() || bytes + batch.remaining() <= maxBytes;
            if (view.baseOffset() >= end || !fits) {
                break;
            }
            found.add(batch);
            bytes += batch.remaining();
            next = view.nextOffset();
        }
        long until = next;
        return new Found(
                MemoryRecords.readableRecords(join(found, bytes)),
                aborted.stream()
                        .filter(each -> each.lastOffset() >= offset && each.firstOffset() < until)
                        .toList());
    }

    private static ByteBuffer join(Collection<ByteBuffer> parts, int bytes) {
        ByteBuffer all = ByteBuffer.allocate(bytes);
        parts.forEach(part -> all.put(part.duplicate()));
        return all.flip();
    }

    /** Returns the records that a read_committed consumer would get. */
    List<Record> committed() {
        return committedFrom(0);
    }

    List<Record> committedFrom(long baseOffset) {
        List<Record> all = new ArrayList<>();
        visit(baseOffset, record -> !all.add(record));
        return all;
    }

    /** Returns the first committed record with this timestamp or a later one, or null. */
    @Nullable
    Record firstSince(long timestamp) {
        return visit(0, record -> record.timestamp() >= timestamp);
    }

    /** Returns the first committed record that passes the test, or null. */
    private @Nullable Record visit(long baseOffset, Predicate<Record> test) {
        long end = endFor(true);
        for (ByteBuffer bytes : byLastOffset.tailMap(baseOffset, true).values()) {
            RecordBatchView batch = new RecordBatchView().at(bytes, 0);
            if (batch.baseOffset() >= end) {
                return null;
            }
            if (batch.isControl() || isAborted(batch)) {
                continue;
            }
            for (Record record :
                    MemoryRecords.readableRecords(bytes.duplicate()).records()) {
                if (record.offset() >= startOffset && test.test(record)) {
                    return record;
                }
            }
        }
        return null;
    }

    private boolean isAborted(RecordBatchView batch) {
        return batch.isTransactional()
                && aborted.stream()
                        .anyMatch(each -> each.producerId() == batch.producerId()
                                && each.firstOffset() <= batch.baseOffset()
                                && each.lastOffset() >= batch.lastOffset());
    }
}
