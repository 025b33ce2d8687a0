// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sent by a new leader to ask a follower whether it has all of the leader's records and more. The address is
 * {@link Addresses#replicas}.
 */
public record CompareLogs(List<Part> parts) implements LogRequest<CompareLogs.Reply> {

    /**
     * The end of the leader's log.
     *
     * @param leaderEpoch the new leader's epoch. The follower must already have it in its metadata, so that it no
     *     longer fetches from a former leader
     * @param lastOffset the offset of the last record, or the start of an empty log
     * @param lastEpoch the epoch at {@code lastOffset}, or -1 if the log has no epochs
     */
    public record Part(PartitionKey partition, int leaderEpoch, long endOffset, long lastOffset, int lastEpoch) {}

    /** One result per part, in order. */
    public record Reply(List<Result> results) {}

    /**
     * @param isLonger true if the follower has synced all of the leader's records, and more
     * @param lastEpoch the epoch of the follower's last synced record
     */
    public record Result(Errors error, boolean isLonger, int lastEpoch, long endOffset) {

        public static final Result NOT_LONGER = refused(Errors.NONE);

        public static Result refused(Errors error) {
            return new Result(error, false, -1, -1);
        }
    }
}
