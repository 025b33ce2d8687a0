// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** Finds the end offsets of leader epochs in the leader's log (KIP-101, KIP-279). */
public record FindEpochEnds(List<Part> parts) implements LogRequest<FindEpochEnds.Reply> {

    /**
     * @param currentLeaderEpoch the leader epoch that the caller expects, or -1
     * @param epoch the epoch whose end is requested
     */
    public record Part(PartitionKey partition, int currentLeaderEpoch, int epoch) {}

    /** One result per part, in order. */
    public record Reply(List<Result> results) {}

    /**
     * @param epoch the largest epoch in the log that is not above the one asked for, or -1
     * @param endOffset where that epoch ends (exclusive), or -1
     */
    public record Result(Errors error, int epoch, long endOffset) {

        public static Result refused(Errors error) {
            return new Result(error, -1, -1);
        }
    }
}
