// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.outbox;

import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.vertx.core.Future;
import java.util.Optional;

/** Sends log requests to partition leaders on any node. */
public interface ClusterLog {

    /**
     * Sends a request for one partition to its leader. The future completes on the caller's context, and fails only if
     * a shard of this node is unreachable. If another node is unreachable, the reply has a retriable error.
     *
     * @param sender the leader epoch that the caller claims for its own partition, if any. An append or offset lookup
     *     is rejected if that epoch is outdated
     */
    <R> Future<R> ask(PartitionKey partition, LogRequest<R> request, Optional<LeaderClaim> sender);
}
