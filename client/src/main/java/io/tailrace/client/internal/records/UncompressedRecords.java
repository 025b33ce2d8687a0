// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.records;

import io.tailrace.protocol.record.BatchLayout;
import java.nio.ByteBuffer;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecord;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over an uncompressed batch. A record without headers only notes where its key and value are, whereas Kafka's
 * parser creates a buffer for each, and another one on access. All other records are left to that parser. Pure.
 */
final class UncompressedRecords implements CloseableIterator<Record> {

    private final ByteBuffer bytes;
    private final long baseOffset;
    private final long baseTimestamp;
    private final int baseSequence;
    private final @Nullable Long appendTime;
    private int recordsLeft;
    private int position = BatchLayout.HEADER_BYTES;

    /** @param bytes exactly the bytes of the batch */
    UncompressedRecords(DefaultRecordBatch batch, ByteBuffer bytes) {
        this.bytes = bytes;
        this.baseOffset = batch.baseOffset();
        this.baseTimestamp = batch.baseTimestamp();
        this.baseSequence = batch.baseSequence();
        this.appendTime = batch.timestampType() == TimestampType.LOG_APPEND_TIME ? batch.maxTimestamp() : null;
        this.recordsLeft = bytes.getInt(BatchLayout.RECORD_COUNT);
        require(recordsLeft >= 0);
    }

    @Override
    public boolean hasNext() {
        return recordsLeft > 0;
    }

    @Override
    public Record next() {
        int start = position;
        int end = readLength() + position;
        require(end > position);
        position++; // the attributes
        long timestamp = baseTimestamp + readVarlong();
        int offsetDelta = readVarint();
        int keySize = readLength();
        int keyAt = position;
        position += Math.max(0, keySize);
        int valueSize = readLength();
        int valueAt = position;
        position += Math.max(0, valueSize);
        Record record = readVarint() == 0 && position == end
                ? new Plain(end - start, offsetDelta, timestamp, keyAt, keySize, valueAt, valueSize)
                : DefaultRecord.readFrom(
                        bytes.slice(start, end - start), baseOffset, baseTimestamp, baseSequence, appendTime);
        position = end;
        require(--recordsLeft > 0 || end == bytes.limit());
        return record;
    }

    /** Reads the length of a field that lies within the batch, or -1 for null. */
    private int readLength() {
        int length = readVarint();
        require(length <= bytes.limit() - position);
        return Math.max(-1, length);
    }

    private int readVarint() {
        int zigzag = (int) readUnsigned(Integer.SIZE);
        return (zigzag >>> 1) ^ -(zigzag & 1);
    }

    private long readVarlong() {
        long zigzag = readUnsigned(Long.SIZE);
        return (zigzag >>> 1) ^ -(zigzag & 1);
    }

    private long readUnsigned(int bits) {
        long raw = 0;
        for (int shift = 0; ; shift += 7) {
            require(position < bytes.limit() && shift < bits);
            byte next = bytes.get(position++);
            raw |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return raw;
            }
        }
    }

    private void require(boolean isValid) {
        if (!isValid) {
            throw new InvalidRecordException("the batch at offset " + baseOffset + " has a malformed record");
        }
    }

    @Override
    public void close() {}

    /** A record without headers. Any thread may use it, because it reads only final fields of the enclosing iterator. */
    private final class Plain implements Record {

        private final int sizeInBytes;
        private final int offsetDelta;
        private final long timestamp;
        private final int keyAt;
        private final int keySize;
        private final int valueAt;
        private final int valueSize;

        Plain(int sizeInBytes, int offsetDelta, long timestamp, int keyAt, int keySize, int valueAt, int valueSize) {
            this.sizeInBytes = sizeInBytes;
            this.offsetDelta = offsetDelta;
            this.timestamp = appendTime == null ? timestamp : appendTime;
            this.keyAt = keyAt;
            this.keySize = keySize;
            this.valueAt = valueAt;
            this.valueSize = valueSize;
        }

        @Override
        public long offset() {
            return baseOffset + offsetDelta;
        }

        @Override
        public int sequence() {
            return baseSequence < 0
                    ? RecordBatch.NO_SEQUENCE
                    : DefaultRecordBatch.incrementSequence(baseSequence, offsetDelta);
        }

        @Override
        public int sizeInBytes() {
            return sizeInBytes;
        }

        @Override
        public long timestamp() {
            return timestamp;
        }

        @Override
        public int keySize() {
            return keySize;
        }

        @Override
        public boolean hasKey() {
            return keySize >= 0;
        }

        @Override
        public @Nullable ByteBuffer key() {
            return hasKey() ? bytes.slice(keyAt, keySize) : null;
        }

        @Override
        public int valueSize() {
            return valueSize;
        }

        @Override
        public boolean hasValue() {
            return valueSize >= 0;
        }

        @Override
        public @Nullable ByteBuffer value() {
            return hasValue() ? bytes.slice(valueAt, valueSize) : null;
        }

        @Override
        public Header[] headers() {
            return EMPTY_HEADERS;
        }

        @Override
        public void ensureValid() {}

        @Override
        public boolean hasMagic(byte magic) {
            return magic >= RecordBatch.MAGIC_VALUE_V2;
        }

        @Override
        public boolean isCompressed() {
            return false;
        }

        @Override
        public boolean hasTimestampType(TimestampType type) {
            return false;
        }
    }
}
