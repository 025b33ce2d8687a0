// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.replication.CopySession;
import io.tailrace.cluster.replication.FetchAnswer;
import io.tailrace.cluster.replication.FetchPosition;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One round of copying from one leader: brings the shard what the leader answered, and asks it what to ask next.
 *
 * <p>The reply comes when all fetched records are durable here, so its positions can be reported to the leader as durable. One
 * turn for each leader at a time.
 *
 * @param leaderId the node that leads the partitions
 * @param answers to positions of earlier replies; empty at first
 * @param unanswered what becomes of all other positions that were handed out
 */
public record FollowerTurn(int leaderId, List<Answer> answers, CopySession.Unanswered unanswered)
        implements LogRequest<FollowerTurn.Reply> {

    /**
     * @param answer null if none came
     * @param records whole batches, from position to limit; the shard's from now on
     */
    public record Answer(
            PartitionKey partition, FetchPosition position, @Nullable FetchAnswer answer, ByteBuffer records) {}

    /**
     * @param positions all to be sent to the leader at once
     * @param retryAtMs when there may be more without anything happening, milliseconds since the epoch; Long.MAX_VALUE if never
     * @param kept how many positions were handed out before and have no answer
     */
    public record Reply(List<Position> positions, long retryAtMs, int kept) {}

    /**
     * @param highWatermark that this node knows
     * @param mending whether the log was corrupt and is copied again, which is not urgent
     */
    public record Position(PartitionKey partition, FetchPosition position, long highWatermark, boolean mending) {}
}
