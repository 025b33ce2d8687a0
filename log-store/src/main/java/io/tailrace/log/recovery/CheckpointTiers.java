// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Chooses the incremental checkpoint to write when a few partitions have changed.
 *
 * <p>Incremental checkpoints come in tiers. Tier 1 holds up to a quarter of all partitions, and each further tier a
 * quarter of the previous one. Changes go into the smallest tier that can hold them together with all smaller tiers. So
 * a partition is rewritten a few times per tier, not once for each change of another partition.
 */
public final class CheckpointTiers {

    /**
     * Each tier of incremental checkpoints holds a quarter as many partitions as the previous one, which is a shift by
     * two bits.
     */
    private static final int SHIFT = 2;

    /** The maximum number of tiers. */
    public static final int MAX_TIERS = Integer.SIZE / SHIFT;

    /**
     * An incremental checkpoint to write.
     *
     * @param tier the tier, starting at 1
     */
    public record Part(int tier, Set<TopicPartition> partitions) {}

    /** The partitions in each tier's checkpoint, starting with tier 1. */
    private final List<Set<TopicPartition>> tiers = new ArrayList<>();

    /**
     * Adds changed partitions.
     *
     * @param all the shard's total number of partitions
     * @return the incremental checkpoint to write, or empty if a full checkpoint is needed
     */
    public Optional<Part> add(Collection<TopicPartition> changed, int all) {
        while (room(tiers.size() + 1, all) > 0) {
            tiers.add(Set.of());
        }
        Set<TopicPartition> partitions = new LinkedHashSet<>(changed);
        for (int tier = tiers.size(); tier > 0; tier--) {
            partitions.addAll(tiers.get(tier - 1));
            if (partitions.size() <= room(tier, all)) {
                tiers.subList(tier - 1, tiers.size()).replaceAll(gone -> Set.of());
                tiers.set(tier - 1, partitions);
                return Optional.of(new Part(tier, partitions));
            }
        }
        clear();
        return Optional.empty();
    }

    private static int room(int tier, int all) {
        return all >> SHIFT * tier;
    }

    /** Clears all tiers when a full checkpoint is written. */
    public void clear() {
        tiers.clear();
    }
}
