// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.replication.CopySession;
import io.tailrace.cluster.replication.FetchAnswer;
import io.tailrace.cluster.replication.FetchPosition;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One round of replication from one leader: passes the leader's responses to the shard, which replies with the next
 * fetch positions.
 *
 * <p>The reply is sent when all fetched records are written. It also waits for their sync, unless the turn is pipelined
 * or an earlier sync is still to be reported. Only one turn for each leader may be in flight.
 *
 * @param leaderId the node that leads the partitions
 * @param answers the responses to positions of earlier replies; empty in the first turn
 * @param unanswered how to treat the earlier positions that got no response
 * @param pipelined true if the next fetch should overlap with the sync of these records
 */
public record FollowerTurn(int leaderId, List<Answer> answers, CopySession.Unanswered unanswered, boolean pipelined)
        implements LogRequest<FollowerTurn.Reply> {

    /**
     * @param answer null if no response arrived
     * @param records whole batches, from position to limit; ownership passes to the shard
     */
    public record Answer(
            PartitionKey partition, FetchPosition position, @Nullable FetchAnswer answer, ByteBuffer records) {}

    /**
     * @param positions the positions to send to the leader now
     * @param retryAtMs the epoch milliseconds at which a backoff ends and more positions may be ready; Long.MAX_VALUE
     *     if never
     * @param kept the number of earlier positions that still wait for a response
     */
    public record Reply(List<Position> positions, long retryAtMs, int kept) {}

    /**
     * @param highWatermark the high watermark known to this node
     * @param mending true if the log was corrupt and is being copied again, which has low priority
     */
    public record Position(PartitionKey partition, FetchPosition position, long highWatermark, boolean mending) {}
}
