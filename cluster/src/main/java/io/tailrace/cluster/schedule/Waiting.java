// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.schedule;

import java.nio.ByteBuffer;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A record that waits for its delivery.
 *
 * @param offset in the scheduling topic
 * @param record has the time at which the schedule was written
 * @param sizeBytes an upper bound of the record's size in a batch
 */
public record Waiting(long dueMs, long offset, SimpleRecord record, int sizeBytes) {
    public ByteBuffer key() {
        return record.key();
    }

    public SimpleRecord deliveredAt(long wallMs) {
        return new SimpleRecord(wallMs, record.key(), record.value(), record.headers());
    }

    /** Returns the time since the record was due, or since it was written if that is later. */
    public long latenessMs(long wallMs) {
        return Math.max(0, wallMs - Math.max(dueMs, record.timestamp()));
    }
}
