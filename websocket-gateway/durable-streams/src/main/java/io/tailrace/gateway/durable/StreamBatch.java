// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.access.Visitor;
import io.tailrace.protocol.durable.StreamRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.jspecify.annotations.Nullable;

/** The records of the writes that a partition appends together. */
final class StreamBatch {

    /** Covers the fields of a record, and the header of a message that has no state. */
    private static final int RECORD_BYTES = 64;

    private static final ByteBuffer NO_MESSAGE = ByteBuffer.allocate(0);

    /** A batch with more records is compressed, because each record repeats the name of its stream. */
    private static final int MAX_UNCOMPRESSED_RECORDS = 10_000;

    private static final int COMPRESSED_BYTES = 256 * 1024;

    /** @param state the header of the write's last record; null for a deletion */
    private record Added(StreamRequest write, long count, byte @Nullable [] state, long timestampMs) {}

    private final List<Added> writes = new ArrayList<>();
    private int size;
    private long bytes;

    /** Estimates the size of a write's records. */
    static long bytes(StreamRequest write) {
        return write.bytes()
                + (write.messages().size() + 1L)
                        * (RECORD_BYTES + write.name().length() + write.sender().length());
    }

    /** Adds one record for each message. A write without messages has an empty record, and a deletion a tombstone. */
    void add(StreamRequest write, StreamState after, long timestampMs) {
        byte[] state = after.exists() ? after.header() : null;
        writes.add(new Added(write, after.count(), state, timestampMs));
        size += Math.max(1, write.messages().size());
        bytes += bytes(write) + (state == null ? 0 : state.length);
    }

    int size() {
        return size;
    }

    long sizeBytes() {
        return bytes;
    }

    /** Encodes the records. Any thread may call this, once all writes are added. */
    MemoryRecords build() {
        boolean compresses = size > MAX_UNCOMPRESSED_RECORDS;
        try (MemoryRecordsBuilder records = MemoryRecords.builder(
                ByteBuffer.allocate(compresses ? COMPRESSED_BYTES : Math.toIntExact(bytes)),
                compresses ? Compression.zstd().level(1).build() : Compression.NONE,
                TimestampType.CREATE_TIME,
                0)) {
            writes.forEach(added -> append(added, records));
            return records.build();
        }
    }

    private static void append(Added added, MemoryRecordsBuilder records) {
        ByteBuffer key = ByteBuffer.wrap(added.write.name().getBytes(UTF_8));
        List<ByteBuffer> messages = added.write.messages();
        for (int i = 1; i < messages.size(); i++) {
            byte[] number = StreamState.header(added.count - messages.size() + i);
            records.append(
                    added.timestampMs, key.duplicate(), messages.get(i - 1).duplicate(), headers(number, added.write));
        }
        ByteBuffer last = messages.isEmpty() ? NO_MESSAGE : messages.getLast();
        records.append(
                added.timestampMs,
                key.duplicate(),
                added.state == null ? null : last.duplicate(),
                headers(added.state, added.write));
    }

    private static Header[] headers(byte @Nullable [] header, StreamRequest write) {
        List<Header> headers = new ArrayList<>(2);
        if (header != null) {
            headers.add(new RecordHeader(StreamState.HEADER, header));
        }
        if (!write.sender().isEmpty()) {
            headers.add(new RecordHeader(Visitor.SENDER_HEADER, write.sender().getBytes(UTF_8)));
        }
        return headers.toArray(Header[]::new);
    }
}
