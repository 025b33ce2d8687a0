// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.vertx.core.Future;
import java.util.Optional;

/** The partitions of all nodes. */
public interface ClusterLog {

    /**
     * Asks the leader of a partition, which must be the only one that the request names. The future completes on the context that asked, and fails only if
     * a shard of this node cannot be reached now; what cannot be had of others is refused with a retriable error.
     *
     * @param sender if present, the leader rejects an append or an offset lookup unless this leadership is current
     */
    <R> Future<R> ask(PartitionKey partition, LogRequest<R> request, Optional<LeaderClaim> sender);
}
