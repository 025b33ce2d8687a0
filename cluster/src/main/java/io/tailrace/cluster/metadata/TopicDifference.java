// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The difference between two metadata images for one topic name.
 *
 * @param before the topic in the older image; null if it did not exist
 * @param now the topic in the newer image; null if it no longer exists
 */
public record TopicDifference(@Nullable TopicImage before, @Nullable TopicImage now) {

    /** Receives each changed partition. */
    @FunctionalInterface
    public interface PartitionVisitor {

        /** A null argument means that the partition is absent from that image. */
        void accept(int index, @Nullable PartitionImage before, @Nullable PartitionImage now);
    }

    /** Returns the id of the deleted topic, even if it was recreated under the same name; null if none was deleted. */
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
