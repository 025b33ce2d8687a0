// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.records;

import io.tailrace.client.internal.records.RawRecords.Origin;
import java.nio.ByteBuffer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** A fetched record that is not deserialized yet. */
public record RawRecord(
        Origin origin,
        long offset,
        long timestamp,
        Headers headers,
        @Nullable ByteBuffer key,
        @Nullable ByteBuffer value) {

    /** Returns a record that shares the bytes of the fetch response. */
    public static RawRecord of(Origin origin, Record record) {
        return of(origin, record, record.key(), record.value());
    }

    /** Returns a record with a copy of the bytes, so that a long wait does not retain the whole response. */
    public static RawRecord copy(Origin origin, Record record) {
        return of(origin, record, copy(record.key()), copy(record.value()));
    }

    private static RawRecord of(Origin origin, Record record, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        return new RawRecord(
                origin, record.offset(), record.timestamp(), new RecordHeaders(record.headers()), key, value);
    }

    private static @Nullable ByteBuffer copy(@Nullable ByteBuffer bytes) {
        return bytes == null ? null : ByteBuffer.wrap(Utils.toArray(bytes));
    }

    public int sizeBytes() {
        return (key == null ? 0 : key.remaining()) + (value == null ? 0 : value.remaining());
    }

    public TopicPartition topicPartition() {
        return origin.partition();
    }

    public String topic() {
        return origin.partition().topic();
    }

    public int partition() {
        return origin.partition().partition();
    }

    /** Returns a view of the key with its own position. */
    @Override
    public @Nullable ByteBuffer key() {
        return key == null ? null : key.duplicate();
    }

    /** Returns a view of the value with its own position. */
    @Override
    public @Nullable ByteBuffer value() {
        return value == null ? null : value.duplicate();
    }
}
