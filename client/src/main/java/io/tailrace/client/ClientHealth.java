// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * The state of a client's connections and streams.
 *
 * @param trouble names the nodes that the client needs and that do not respond, the groups whose streams have failed,
 *     and the partitions in which a processing makes no progress; empty if all is well
 * @param reading the partitions that the client's streams are reading
 * @param isReachable true if at least one broker responds
 * @param failedGroups the groups with a processing or stream that has ended with a failure. A group is listed until this
 *     client starts it again with the same topics
 * @param isLagKnown false while a stream has yet to get its partitions or positions, or a leader does not respond
 */
public record ClientHealth(
        Optional<String> trouble,
        List<Reading> reading,
        boolean isReachable,
        Set<String> failedGroups,
        boolean isLagKnown) {

    /** Creates a health in which all streams have their positions. */
    public ClientHealth(
            Optional<String> trouble, List<Reading> reading, boolean isReachable, Set<String> failedGroups) {
        this(
                trouble,
                reading,
                isReachable,
                failedGroups,
                isReachable && reading.stream().allMatch(one -> one.lag() >= 0));
    }

    /** Creates a health without failed groups, in which any trouble means that the brokers are unreachable. */
    public ClientHealth(Optional<String> trouble, List<Reading> reading) {
        this(trouble, reading, trouble.isEmpty(), Set.of());
    }

    /**
     * A partition that a stream reads.
     *
     * @param group empty if the stream has no group
     * @param position the offset of the next record; in a group, the offset of the first unacknowledged record
     * @param lag the end offset minus the position; -1 if the leader did not respond. In a share group, position and lag are those of the
     *     whole group, and the lag counts only unfinished records
     * @param oldestOpen the time since the first unacknowledged record was delivered, accurate to about a second; zero
     *     if there is none
     */
    public record Reading(
            Optional<String> group, TopicPartition partition, long position, long lag, Duration oldestOpen) {}

    /** Returns true if all nodes that the client needs respond, no group has failed, and no processing is stalled. */
    public boolean isHealthy() {
        return trouble.isEmpty();
    }

    /** Returns the total lag of all partitions whose lag is known. Unless {@link #isLagKnown}, the real lag may be higher. */
    public long lag() {
        return reading.stream()
                .mapToLong(partition -> Math.max(0, partition.lag()))
                .sum();
    }

    /** Returns the age of the oldest unacknowledged record in any partition. An alert on it finds work that hangs. */
    public Duration oldestOpen() {
        return reading.stream()
                .map(Reading::oldestOpen)
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }
}
