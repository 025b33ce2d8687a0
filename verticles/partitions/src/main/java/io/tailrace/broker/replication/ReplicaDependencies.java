// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.RackTraffic;
import io.tailrace.cluster.metadata.MetadataView;
import org.apache.kafka.common.Uuid;

/**
 * The dependencies and settings of replication.
 *
 * @param incarnationId identifies this start of the node
 * @param replicaLagMaxMs {@code replica.lag.time.max.ms}: a follower that fetches less often is out of sync at the next
 *     write
 * @param recopyBytesPerSecond the rate at which corrupt logs are copied again; at least 1
 * @param moveBytesPerSecond the rate for replicas that move here; 0 for no limit
 */
public record ReplicaDependencies(
        int nodeId,
        Uuid incarnationId,
        Bus bus,
        MetadataView metadata,
        ReplicaTransport transport,
        long replicaLagMaxMs,
        long recopyBytesPerSecond,
        long moveBytesPerSecond,
        RackTraffic racks) {

    /** Creates an instance without a rate limit for replicas that a reassignment moves to this node. */
    public ReplicaDependencies(
            int nodeId,
            Uuid incarnationId,
            Bus bus,
            MetadataView metadata,
            ReplicaTransport transport,
            long replicaLagMaxMs,
            long recopyBytesPerSecond) {
        this(
                nodeId,
                incarnationId,
                bus,
                metadata,
                transport,
                replicaLagMaxMs,
                recopyBytesPerSecond,
                0,
                RackTraffic.none());
    }

    /** Returns the broker epoch of this process, or -1 while the metadata does not contain its registration yet. */
    long brokerEpoch() {
        return metadata.image().brokerEpoch(nodeId, incarnationId);
    }
}
