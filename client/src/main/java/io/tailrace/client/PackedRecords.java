// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/**
 * The records that a broker sent for one partition, without aborted ones. They are decompressed on demand, so only the records
 * that are read take their full size. Pure.
 */
final class PackedRecords {

    /** The assumed size when the caller asks for all records. */
    private static final int LIKELY_BYTES = 256 << 10;

    private final TopicPartition partition;
    private final long endOffset;
    private final Iterator<MutableRecordBatch> batches;

    /** Transactions of which records may be among these, and that begin later. */
    private final PriorityQueue<AbortedTransaction> later =
            new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));

    private final Set<Long> abortedProducers = new HashSet<>();
    private long nextOffset;
    private @Nullable MutableRecordBatch batch;
    private RawRecords.@Nullable Origin origin;
    private @Nullable CloseableIterator<Record> records;

    /**
     * @param offset that was asked for; the first batch may begin before
     * @param endOffset of the first record that is not wanted
     */
    PackedRecords(
            TopicPartition partition,
            long offset,
            long endOffset,
            MemoryRecords bytes,
            List<AbortedTransaction> aborted) {
        this.partition = partition;
        this.endOffset = endOffset;
        this.batches = bytes.batches().iterator();
        this.nextOffset = offset;
        later.addAll(aborted);
    }

    /** Where to go on when all is read; greater than that of the last record and one where markers or aborted records come after it. */
    long nextOffset() {
        return nextOffset;
    }

    /**
     * Adds the next records: until they have that many bytes, or there are no more.
     *
     * @return how many bytes were added
     * @throws CorruptRecordException if the next batch is damaged; {@link #skip} goes past it
     */
    int unpack(int bytes, List<RawRecords> into) {
        int added = 0;
        RawRecords last = null;
        try {
            while (added < bytes && hasMore()) {
                if (records == null) {
                    open(batches.next());
                    last = last != null && last.origin().equals(origin) ? last : null;
                } else if (records.hasNext()) {
                    Record record = records.next();
                    if (record.offset() >= nextOffset && record.offset() < endOffset && origin != null) {
                        if (last == null) {
                            last = new RawRecords(origin, new ArrayList<>(likely(bytes - added, record)));
                            into.add(last);
                        }
                        last.all().add(record);
                        added += record.sizeInBytes();
                        nextOffset = record.offset() + 1;
                    }
                } else {
                    endBatch();
                }
            }
            return added;
        } catch (RuntimeException damage) {
            throw damaged(damage);
        }
    }

    /** How many records of this batch there is room for, if all are like the first. */
    private int likely(int bytes, Record first) {
        Integer all = batch == null ? null : batch.countOrNull();
        return Math.min(all == null ? 1 : all, Math.min(bytes, LIKELY_BYTES) / first.sizeInBytes() + 1);
    }

    /** @throws CorruptRecordException if there is something that is no batch */
    boolean hasMore() {
        try {
            return nextOffset < endOffset && (records != null || batches.hasNext());
        } catch (RuntimeException damage) {
            throw damaged(damage);
        }
    }

    private CorruptRecordException damaged(RuntimeException damage) {
        return damage instanceof CorruptRecordException corrupt && corrupt.getCause() != null
                ? corrupt
                : new CorruptRecordException(
                        "%s cannot be read at offset %d: %s".formatted(partition, nextOffset, damage.getMessage()),
                        damage);
    }

    private void open(MutableRecordBatch next) {
        batch = next;
        next.ensureValid();
        while (!later.isEmpty() && later.element().firstOffset() <= next.lastOffset()) {
            abortedProducers.add(later.remove().producerId());
        }
        if (next.isControlBatch()) {
            if (isAbort(next)) {
                abortedProducers.remove(next.producerId());
            }
            endBatch();
        } else if (next.isTransactional() && abortedProducers.contains(next.producerId())) {
            endBatch();
        } else {
            origin = new RawRecords.Origin(
                    partition,
                    next.timestampType(),
                    next.partitionLeaderEpoch() < 0 ? Optional.empty() : Optional.of(next.partitionLeaderEpoch()));
            records = next.streamingIterator(BufferSupplier.NO_CACHING);
        }
    }

    private void endBatch() {
        close();
        if (batch != null) {
            nextOffset = Math.max(nextOffset, batch.nextOffset());
            batch = null;
        }
    }

    /**
     * Goes past the damaged batch, to the next one that is there. Only if it is the last one its own word is taken for where it ends.
     *
     * @return false if there is no telling where to go on
     */
    boolean skip() {
        close();
        if (batch == null) {
            return false;
        }
        long end = batches.hasNext() ? nextOffset + 1 : batch.nextOffset();
        batch = null;
        boolean isFurther = end > nextOffset;
        nextOffset = Math.max(nextOffset, end);
        return isFurther;
    }

    /** Gives back what unpacking needs. */
    void close() {
        if (records != null) {
            records.close();
            records = null;
        }
    }

    private static boolean isAbort(MutableRecordBatch batch) {
        for (Record marker : batch) {
            return ControlRecordType.parse(marker.key()) == ControlRecordType.ABORT;
        }
        return false;
    }
}
