// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.Turn;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * Stores the time at which a consumer or streams group became empty. Kafka's records have no field for it, so it is a
 * tagged field of the record with the group epoch. Readers that do not know the tag skip it.
 */
public final class EmptySince {

    static final long UNKNOWN = -1;

    /** Far above the tags that Kafka assigns. */
    private static final int TAG = 10_000;

    private EmptySince() {}

    /** Adds the current time to the record of a new group epoch if the group has no members. Returns that record. */
    public static CoordinatorRecord stamp(CoordinatorRecord epoch, Group group, Turn<?, ?> turn) {
        if (group.isEmpty()) {
            byte[] time = ByteBuffer.allocate(Long.BYTES).putLong(turn.nowMs()).array();
            Objects.requireNonNull(epoch.value()).unknownTaggedFields().add(new RawTaggedField(TAG, time));
        }
        return epoch;
    }

    /** Returns the time in the value of such a record, or {@link #UNKNOWN}. */
    public static long read(Message value) {
        for (RawTaggedField field : value.unknownTaggedFields()) {
            if (field.tag() == TAG && field.size() == Long.BYTES) {
                return ByteBuffer.wrap(field.data()).getLong();
            }
        }
        return UNKNOWN;
    }
}
