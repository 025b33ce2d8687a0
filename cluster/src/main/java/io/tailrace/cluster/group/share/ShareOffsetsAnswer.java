// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a DescribeShareGroupOffsets, AlterShareGroupOffsets or DeleteShareGroupOffsets. The share coordinator has the offsets, so the
 * handler completes the request there.
 *
 * @param partitions the partitions whose state the handler must read or delete
 * @param stateEpoch the epoch with which the handler must initialize altered partitions, before it sends {@link PartitionsPrepared}
 */
public record ShareOffsetsAnswer(Errors error, @Nullable String message, Set<PartitionId> partitions, int stateEpoch)
        implements GroupAnswer {

    static ShareOffsetsAnswer of(Set<PartitionId> partitions) {
        return new ShareOffsetsAnswer(Errors.NONE, null, partitions, 0);
    }

    static ShareOffsetsAnswer refused(Refusal refusal) {
        return new ShareOffsetsAnswer(refusal.error(), refusal.message(), Set.of(), 0);
    }
}
