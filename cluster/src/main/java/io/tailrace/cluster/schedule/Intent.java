// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.metadata.InternalRecords;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A leader's record in a scheduling topic that says which schedules it is about to deliver, and where. It covers those
 * that still wait, were written below {@code readOffset}, and do not sort after {@code lastDueMs} and
 * {@code lastOffset}, nor before {@code fromDueMs} and {@code fromOffset}. So later records can only remove schedules from it.
 *
 * @param target a name, because a restore or a mirror changes the topic's id
 * @param targetPartitions the number of partitions among which the schedules were divided
 * @param fromDueMs zero, like {@code fromOffset}, unless the round begins behind {@link RefusedSchedules}
 */
public record Intent(
        String target,
        int targetPartitions,
        long readOffset,
        long lastDueMs,
        long lastOffset,
        long fromDueMs,
        long fromOffset,
        List<Batch> batches) {
    public static final String KEY = InternalRecords.INTENT_KEY;

    /** The maximum encoded size without batches. Each batch adds at most {@link #BATCH_BYTES}. */
    static final int BASE_BYTES = 400;

    static final int BATCH_BYTES = 64;

    private static final String VERSION = "1";
    private static final int FIELDS = 6;

    /** Adds the two fields of the lower bound. An intent without a lower bound has the shorter {@link #VERSION}. */
    private static final String BOUNDED_VERSION = "2";

    /** Identifies the batch for one partition of the target. A search for it starts at {@code fromOffset}. */
    public record Batch(int partition, long fromOffset, long producerId, int sequence) {}

    static boolean isKey(ByteBuffer key) {
        return InternalRecords.OF_SCHEDULES.hasKey(key);
    }

    public Intent with(List<Batch> others) {
        return new Intent(target, targetPartitions, readOffset, lastDueMs, lastOffset, fromDueMs, fromOffset, others);
    }

    public byte[] encode() {
        boolean isBounded = fromOffset > 0;
        StringBuilder text = new StringBuilder(
                (isBounded ? BOUNDED_VERSION : VERSION) + " " + target + " " + targetPartitions + " " + readOffset + " "
                        + lastDueMs + " " + lastOffset + (isBounded ? " " + fromDueMs + " " + fromOffset : ""));
        batches.forEach(
                it -> text.append(" " + it.partition + ":" + it.fromOffset + ":" + it.producerId + ":" + it.sequence));
        return text.toString().getBytes(UTF_8);
    }

    /** @throws IllegalArgumentException if the record is malformed, or of a later release */
    static Intent decode(byte[] value) {
        String[] fields = new String(value, UTF_8).split(" ", -1);
        boolean isBounded = fields[0].equals(BOUNDED_VERSION);
        int firstBatch = isBounded ? FIELDS + 2 : FIELDS;
        if (fields.length < firstBatch || !(isBounded || fields[0].equals(VERSION))) {
            throw unknownFormat();
        }
        List<Batch> batches = new ArrayList<>();
        for (int i = firstBatch; i < fields.length; i++) {
            String[] it = fields[i].split(":", -1);
            if (it.length != 4) {
                throw unknownFormat();
            }
            batches.add(new Batch(
                    Integer.parseInt(it[0]), Long.parseLong(it[1]), Long.parseLong(it[2]), Integer.parseInt(it[3])));
        }
        return new Intent(
                fields[1],
                Integer.parseInt(fields[2]),
                Long.parseLong(fields[3]),
                Long.parseLong(fields[4]),
                Long.parseLong(fields[5]),
                isBounded ? Long.parseLong(fields[6]) : 0,
                isBounded ? Long.parseLong(fields[7]) : 0,
                batches);
    }

    private static IllegalArgumentException unknownFormat() {
        return new IllegalArgumentException("the record " + KEY + " has an unknown format");
    }
}
