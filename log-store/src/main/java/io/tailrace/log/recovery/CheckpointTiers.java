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
 * Chooses what a shard writes when something is new about a few of its partitions: not the whole checkpoint, but a small one beside it, of
 * these partitions and those of earlier small ones.
 *
 * <p>Small checkpoints come in several sizes, the tiers. Tier 1 has room for a quarter of all partitions, and each further tier
 * for a quarter of the one before. Changes go into the last tier that has room for them and for all later tiers. So a partition
 * is rewritten a few times for each tier, not once for each change of another partition.
 */
public final class CheckpointTiers {

    /** A quarter. */
    private static final int SHIFT = 2;

    /** A shard never has more tiers. */
    public static final int MOST = Integer.SIZE / SHIFT;

    /**
     * A small checkpoint to be written.
     *
     * @param tier from 1
     */
    public record Part(int tier, Set<TopicPartition> partitions) {}

    /** What the checkpoint of each tier speaks of; the first tier first. */
    private final List<Set<TopicPartition>> tiers = new ArrayList<>();

    /**
     * Something is new about these partitions.
     *
     * @param all how many partitions the shard has
     * @return what to write; empty if that is the whole checkpoint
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

    /** The whole checkpoint is written: no small one counts any more. */
    public void clear() {
        tiers.clear();
    }
}
