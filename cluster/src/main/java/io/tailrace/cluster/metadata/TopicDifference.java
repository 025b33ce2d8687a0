// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * What became of the topic of one name between two images.
 *
 * @param before null if there was none
 * @param now null if there is none any more
 */
public record TopicDifference(@Nullable TopicImage before, @Nullable TopicImage now) {

    /** Receives each changed partition. */
    @FunctionalInterface
    public interface PartitionVisitor {

        /** Null stands for an image that does not have the partition. */
        void accept(int index, @Nullable PartitionImage before, @Nullable PartitionImage now);
    }

    /** The id of a topic that is gone, also if one of the same name has come; null if none went. */
    public @Nullable Uuid deletedId() {
        return before == null || (now != null && now.id().equals(before.id())) ? null : before.id();
    }

    /** Visits the partitions that differ. For a recreated topic, that is all partitions of both. */
    public void forEachPartition(PartitionVisitor visitor) {
        List<PartitionImage> old = before == null ? List.of() : before.partitions();
        List<PartitionImage> all = now == null ? List.of() : now.partitions();
        if (deletedId() == null) {
            PartitionList.differences(old, all, visitor);
        } else {
            PartitionList.differences(old, List.of(), visitor);
            PartitionList.differences(List.of(), all, visitor);
        }
    }
}
