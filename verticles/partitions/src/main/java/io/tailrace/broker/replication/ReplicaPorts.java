// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.tailrace.broker.bus.Bus;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import org.apache.kafka.common.Uuid;

/**
 * What copying needs from the node around it.
 *
 * @param incarnationId drawn by this process
 * @param replicaLagMaxMs {@code replica.lag.time.max.ms}: a follower that fetches less often is out of sync at the next write
 * @param mendingBytesPerSecond how fast logs that were corrupt are copied anew; at least 1
 * @param moveBytesPerSecond how fast replicas are copied that move here; 0 for no limit
 */
public record ReplicaPorts(
        int nodeId,
        Uuid incarnationId,
        Bus bus,
        MetadataView metadata,
        ReplicaTransport transport,
        long replicaLagMaxMs,
        long mendingBytesPerSecond,
        long moveBytesPerSecond) {

    /** Without a limit for replicas that move here. */
    public ReplicaPorts(
            int nodeId,
            Uuid incarnationId,
            Bus bus,
            MetadataView metadata,
            ReplicaTransport transport,
            long replicaLagMaxMs,
            long mendingBytesPerSecond) {
        this(nodeId, incarnationId, bus, metadata, transport, replicaLagMaxMs, mendingBytesPerSecond, 0);
    }

    /** The broker epoch of this start of the node, or -1 while the image does not know it. */
    long brokerEpoch() {
        ClusterImage image = metadata.image();
        BrokerImage self = image.brokers().get(nodeId);
        return self != null && self.incarnationId().equals(incarnationId) ? self.epoch() : -1;
    }
}
