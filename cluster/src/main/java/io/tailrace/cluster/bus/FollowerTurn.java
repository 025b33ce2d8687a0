// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.replication.CopySession;
import io.tailrace.cluster.replication.FetchAnswer;
import io.tailrace.cluster.replication.FetchPosition;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One round of replication from one leader. The fetcher passes the leader's responses to the shard, and the shard
 * replies with the positions to fetch next.
 *
 * <p>The shard replies when all fetched records are written. It also waits for their sync, unless the round is
 * pipelined or the follower has an earlier sync to report to the leader. Only one round per leader may be in flight.
 *
 * @param leaderId the node that leads the partitions
 * @param answers the leader's response for each partition; empty in the first round
 * @param unanswered what to do about the requested partitions that the leader's response left out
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
     * @param positions the fetch positions to send to the leader now
     * @param retryAtMs the time in epoch milliseconds at which a backoff ends and more partitions may be ready to
     *     fetch; Long.MAX_VALUE if none is backing off
     * @param parked the number of partitions that were requested earlier in the fetch session, and that the leader has
     *     not answered yet
     */
    public record Reply(List<Position> positions, long retryAtMs, int parked) {}

    /**
     * @param highWatermark the high watermark known to this node
     * @param recopying true if the log was corrupt and is being copied again, which has low priority
     */
    public record Position(PartitionKey partition, FetchPosition position, long highWatermark, boolean recopying) {}
}
