// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** A record on its way to a broker. Arrays are not copied. */
final class Outgoing {

    /** Learns once what became of a record, on the client's context. */
    interface Receipt {

        void written(RecordMetadata where);

        void failed(Throwable cause);

        /** Whether the sender wants the record no longer written. From any thread. */
        default boolean isCancelled() {
            return false;
        }
    }

    /** Lengths, flags, timestamp: an upper bound for what is not key, value or header. */
    private static final int OVERHEAD_BYTES = 40;

    final String topic;
    final @Nullable Integer partition;
    final long timestampMs;
    final byte @Nullable [] key;
    final byte @Nullable [] value;
    final Header[] headers;
    final int sizeBytes;

    /** Receives the outcome; null after that. */
    private @Nullable Receipt receipt;

    Outgoing(
            String topic,
            @Nullable Integer partition,
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            Header[] headers) {
        this.topic = topic;
        this.partition = partition;
        this.timestampMs = timestampMs;
        this.key = key;
        this.value = value;
        this.headers = headers;
        int size = OVERHEAD_BYTES + length(key) + length(value);
        for (Header header : headers) {
            size += 10 + 3 * header.key().length() + length(header.value());
        }
        this.sizeBytes = size;
    }

    /** Returns the same record without a receipt, to write it again. */
    Outgoing copy() {
        return new Outgoing(topic, partition, timestampMs, key, value, headers);
    }

    void isSentFor(Receipt who) {
        receipt = who;
    }

    /** Takes the receiver of the outcome, once; null after that. */
    @Nullable
    Receipt takeReceipt() {
        Receipt mine = receipt;
        receipt = null;
        return mine;
    }

    boolean isCancelled() {
        return receipt != null && receipt.isCancelled();
    }

    static int length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }
}
