// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.RawRecords.Origin;
import java.nio.ByteBuffer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** One of {@link RawRecords} by itself. */
record RawRecord(
        Origin origin,
        long offset,
        long timestamp,
        Headers headers,
        @Nullable ByteBuffer key,
        @Nullable ByteBuffer value) {

    /** Its bytes stay in the broker's answer too. */
    static RawRecord of(Origin origin, Record record) {
        return of(origin, record, record.key(), record.value());
    }

    /** With bytes of its own, for one that may wait for long. */
    static RawRecord copy(Origin origin, Record record) {
        return of(origin, record, copy(record.key()), copy(record.value()));
    }

    private static RawRecord of(Origin origin, Record record, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        return new RawRecord(
                origin, record.offset(), record.timestamp(), new RecordHeaders(record.headers()), key, value);
    }

    private static @Nullable ByteBuffer copy(@Nullable ByteBuffer bytes) {
        return bytes == null ? null : ByteBuffer.wrap(Utils.toArray(bytes));
    }

    int sizeBytes() {
        return (key == null ? 0 : key.remaining()) + (value == null ? 0 : value.remaining());
    }

    TopicPartition topicPartition() {
        return origin.partition();
    }

    String topic() {
        return origin.partition().topic();
    }

    int partition() {
        return origin.partition().partition();
    }

    /** Each caller may read on in it as it likes. */
    @Override
    public @Nullable ByteBuffer key() {
        return key == null ? null : key.duplicate();
    }

    /** As {@link #key}. */
    @Override
    public @Nullable ByteBuffer value() {
        return value == null ? null : value.duplicate();
    }
}
