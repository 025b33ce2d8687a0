// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.Map;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;

/**
 * The answer to a ShareGroupHeartbeat.
 *
 * @param toPrepare partitions that the handler must initialize and then report with {@link PartitionsPrepared}; they are not assigned before
 */
public record ShareHeartbeatAnswer(ShareGroupHeartbeatResponseData response, Preparation toPrepare)
        implements GroupAnswer {

    /**
     * Partitions whose state must be initialized at the share coordinator.
     *
     * @param starts the start offset by partition; -1 if it is decided at the first fetch
     */
    public record Preparation(int stateEpoch, Map<PartitionId, Long> starts) {

        static final Preparation NONE = new Preparation(0, Map.of());

        public boolean isEmpty() {
            return starts.isEmpty();
        }
    }
}
