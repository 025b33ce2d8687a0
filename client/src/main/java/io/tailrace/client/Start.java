// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The position at which a stream starts to read a partition.
 *
 * <pre>{@code
 * consumer.read("orders", Start.ago(Duration.ofHours(1)))
 * }</pre>
 *
 * @param timestamp as in Kafka's ListOffsets request: milliseconds since the epoch, -1 for the end, or -2 for the
 *     earliest record
 * @param offsets explicit offsets, which take precedence over the timestamp
 * @param group a group whose committed offsets take precedence over the timestamp; may be null
 */
public record Start(long timestamp, Map<TopicPartition, Long> offsets, @Nullable String group) {

    private static final long LATEST = -1;
    private static final long EARLIEST = -2;

    public Start {
        offsets = Map.copyOf(offsets);
    }

    /** Creates a start from a timestamp alone. */
    public Start(long timestamp) {
        this(timestamp, Map.of(), null);
    }

    /** Starts at the earliest record that the partition retains. */
    public static Start earliest() {
        return new Start(EARLIEST);
    }

    /** Starts at the end of the partition, so that only new records are read. */
    public static Start latest() {
        return new Start(LATEST);
    }

    /** Starts at the first record whose timestamp is this time or later, or at the end if there is none. */
    public static Start at(Instant time) {
        return new Start(Math.max(0, time.toEpochMilli()));
    }

    /** Like {@link #at(Instant)}, for the current time minus this duration. */
    public static Start ago(Duration time) {
        return at(Instant.now().minus(time));
    }

    /** Starts at these offsets. Other partitions start at their earliest record. */
    public static Start at(Map<TopicPartition, Long> offsets) {
        return new Start(EARLIEST, offsets, null);
    }

    /**
     * Starts at a group's committed offsets. Other partitions start at their earliest record. The group's offsets do
     * not change.
     */
    public static Start committedBy(String group) {
        return new Start(EARLIEST, Map.of(), group);
    }
}
