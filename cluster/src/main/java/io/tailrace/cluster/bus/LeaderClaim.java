// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import org.apache.kafka.common.protocol.Errors;

/** A node's claim to lead a partition. The receiver of a request checks it to fence a former leader. */
public record LeaderClaim(PartitionKey partition, int leaderEpoch) {

    /** Returns NONE if the image has this leader epoch, and otherwise the error that rejects the request. */
    public Errors check(ClusterImage image) {
        int known = partition.in(image).map(PartitionImage::leaderEpoch).orElse(-1);
        if (known == leaderEpoch) {
            return Errors.NONE;
        }
        return known > leaderEpoch ? Errors.FENCED_LEADER_EPOCH : Errors.UNKNOWN_LEADER_EPOCH;
    }
}
