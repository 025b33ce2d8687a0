// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.epoch.EpochEnd;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Brings the ends of mirrored logs in line with their source, and returns where each copy continues. The records come by {@link Append}. */
public record AlignMirrored(List<Part> parts) implements LogRequest<AlignMirrored.Reply> {
    /**
     * One partition that this node leads.
     *
     * @param leaderEpoch of this cluster, in which the sender has read the log's position
     * @param sourceStart the source has deleted the records below; a log that ends earlier is emptied and continues there. -1 if unknown
     * @param diverging where the source's history leaves this log; null if it does not
     */
    public record Part(PartitionKey partition, int leaderEpoch, long sourceStart, @Nullable EpochEnd diverging) {}

    /** One result per part, in order. */
    public record Reply(List<Result> results) {}

    /** @param lastEpoch of the last batch, which is the source's; -1 for an empty log */
    public record Result(Errors error, long startOffset, long endOffset, int lastEpoch) {
        public static Result refused(Errors error) {
            return new Result(error, -1, -1, -1);
        }
    }
}
