// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Where and when a change was made. The last three fields come from Debezium's envelope, and are 0 without one.
 *
 * @param micros when the connector saw the change. It orders a TRUNCATE and the inserts of the same millisecond
 * @param lsn PostgreSQL's log sequence number; 0 in a snapshot
 */
record Stamp(int partition, long timestampMs, long micros, long lsn, long commitMs) {

    private static final int MAX_BYTES = 45;

    private static final Comparator<Stamp> ORDER = Comparator.comparingLong(Stamp::timestampMs)
            .thenComparingLong(Stamp::micros)
            .thenComparingInt(Stamp::partition);

    /** Returns true if this change takes precedence over one that is read after it. Offsets decide within a partition, and times between them. */
    boolean hides(Stamp readLater) {
        return partition != readLater.partition && ORDER.compare(this, readLater) > 0;
    }

    /** Returns true if a restarted connector repeats this change. A restored database may reuse LSNs, but not commit times. */
    boolean isRepeatedAfter(Stamp applied) {
        return lsn != 0 && lsn < applied.lsn && commitMs <= applied.commitMs;
    }

    boolean isFromDebezium() {
        return micros != 0 || lsn != 0;
    }

    byte[] encode() {
        ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES);
        for (long field : new long[] {partition, timestampMs, micros, lsn, commitMs}) {
            ByteUtils.writeVarlong(field, bytes);
        }
        return Arrays.copyOf(bytes.array(), bytes.position());
    }

    static Stamp read(ByteBuffer bytes) {
        return new Stamp(
                (int) ByteUtils.readVarlong(bytes),
                ByteUtils.readVarlong(bytes),
                ByteUtils.readVarlong(bytes),
                ByteUtils.readVarlong(bytes),
                ByteUtils.readVarlong(bytes));
    }
}
