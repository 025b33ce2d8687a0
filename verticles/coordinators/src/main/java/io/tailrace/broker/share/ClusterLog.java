// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.vertx.core.Future;
import java.util.Optional;

/** Reaches the partitions of all nodes. */
public interface ClusterLog {

    /**
     * Sends a request for one partition to its leader. The future completes on the caller's context, and fails only if
     * a shard of this node is unreachable. If another node is unreachable, the reply has a retriable error.
     *
     * @param sender if present, the leader rejects an append or an offset lookup unless this leadership is current
     */
    <R> Future<R> ask(PartitionKey partition, LogRequest<R> request, Optional<LeaderClaim> sender);
}
