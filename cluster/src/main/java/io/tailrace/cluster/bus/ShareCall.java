// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.share.Acknowledgement;
import io.tailrace.cluster.share.AcquiredRecords;
import io.tailrace.cluster.share.Lock;
import io.tailrace.log.LogRead;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * What members of a share group ask of the partitions that this node leads, at {@link Addresses#share}. All that is asked about one group goes to one
 * shard.
 *
 * @param <R> the reply; it comes once
 */
public sealed interface ShareCall<R> {

    String groupId();

    String memberId();

    /**
     * Hands records out, or waits for some.
     *
     * @param deadlineMs until when to wait, milliseconds since the epoch
     * @param minBytes how much there should be before that time; 1 for whatever there is
     * @param maxRecords a batch is not divided for it, unless {@code exact}
     * @param partitions in the order in which they are to be looked at
     */
    record Fetch(
            String groupId,
            String memberId,
            long deadlineMs,
            int minBytes,
            int maxBytes,
            int maxRecords,
            boolean exact,
            List<PartitionKey> partitions)
            implements ShareCall<Fetched> {}

    /**
     * @param lockMs how long the member may have the records
     * @param handouts only of partitions that have something to say
     */
    record Fetched(int lockMs, List<Handout> handouts) {}

    /**
     * What a member gets of one partition.
     *
     * @param partition its place in the request
     * @param found the receiver of the reply must release them, once
     * @param from the part of {@code found} that has the records: first byte, and the byte after the last one
     */
    record Handout(
            int partition, Errors error, LogRead.Records found, int from, int to, List<AcquiredRecords> acquired) {

        public static Handout refused(int partition, Errors error) {
            return new Handout(partition, error, LogRead.Records.empty(-1), 0, 0, List.of());
        }
    }

    /** The member does not wait any longer: its fetch is answered with what there is. Answered with {@link Done}. */
    record EndWaiting(String groupId, String memberId) implements ShareCall<Done> {}

    /** What a member says of records that it has; for each partition all of it counts, or nothing. */
    record Acknowledge(String groupId, String memberId, List<Said> said) implements ShareCall<Acknowledged> {}

    record Said(PartitionKey partition, List<Acknowledgement> acknowledgements) {}

    /** When it is durable. One error for each partition, in order. */
    record Acknowledged(int lockMs, List<Errors> errors) {}

    /** Lists the records that members of the group have locked in partitions that this node leads. */
    record ListLocks(String groupId) implements ShareCall<Locks> {

        /** Of no member. */
        @Override
        public String memberId() {
            return "";
        }
    }

    record Locks(List<PartitionLock> locks) {}

    record PartitionLock(TopicPartition partition, Lock lock) {}

    /** The member's session has ended: others may have what it held. Answered with {@link Done}. */
    record Release(String groupId, String memberId) implements ShareCall<Done> {}

    record Done() {}
}
