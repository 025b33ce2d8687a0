// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.gateway.access.Visitor;
import io.tailrace.protocol.streams.StreamRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** The records of the writes that a partition appends together. */
final class StreamBatch {

    /** Covers the fields of a record, and the header of a message that has no state. */
    private static final int RECORD_BYTES = 64;

    private static final ByteBuffer NO_MESSAGE = ByteBuffer.allocate(0);

    private final List<SimpleRecord> records = new ArrayList<>();
    private long bytes;

    /** Estimates the size of a write's records. */
    static long bytes(StreamRequest write) {
        return write.bytes()
                + (write.messages().size() + 1L)
                        * (RECORD_BYTES + write.name().length() + write.sender().length());
    }

    /** Adds one record for each message. A write without messages has an empty record, and a deletion a tombstone. */
    void add(StreamRequest write, StreamState after, long timestampMs) {
        ByteBuffer key = ByteBuffer.wrap(write.name().getBytes(UTF_8));
        List<ByteBuffer> messages = write.messages();
        for (int i = 1; i < messages.size(); i++) {
            add(timestampMs, key, messages.get(i - 1), StreamState.header(after.count() - messages.size() + i), write);
        }
        byte[] state = after.exists() ? after.header() : null;
        add(
                timestampMs,
                key,
                state == null ? null : messages.isEmpty() ? NO_MESSAGE : messages.getLast(),
                state,
                write);
        bytes += bytes(write) + (state == null ? 0 : state.length);
    }

    private void add(
            long timestampMs,
            ByteBuffer key,
            @Nullable ByteBuffer value,
            byte @Nullable [] header,
            StreamRequest write) {
        List<Header> headers = new ArrayList<>(2);
        if (header != null) {
            headers.add(new RecordHeader(StreamState.HEADER, header));
        }
        if (!write.sender().isEmpty()) {
            headers.add(new RecordHeader(Visitor.SENDER_HEADER, write.sender().getBytes(UTF_8)));
        }
        records.add(new SimpleRecord(
                timestampMs,
                key.duplicate(),
                value == null ? null : value.duplicate(),
                headers.toArray(Header[]::new)));
    }

    int size() {
        return records.size();
    }

    long sizeBytes() {
        return bytes;
    }

    MemoryRecords build() {
        return MemoryRecords.withRecords(Compression.NONE, records.toArray(SimpleRecord[]::new));
    }
}
