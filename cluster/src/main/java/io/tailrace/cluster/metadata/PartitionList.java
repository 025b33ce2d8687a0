// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list of a large topic's partitions, stored in chunks. The next image shares all unchanged chunks. With a
 * single array, a thousand changes to a topic of 100,000 partitions would copy 100 million entries.
 *
 * <p>A list that fits one chunk is a plain {@link List}.
 */
final class PartitionList extends AbstractList<PartitionImage> implements RandomAccess {

    private static final int BITS = 7;

    /** The number of partitions in one chunk. */
    static final int CHUNK = 1 << BITS;

    private final PartitionImage[][] chunks;
    private final int size;

    private PartitionList(PartitionImage[][] chunks, int size) {
        this.chunks = chunks;
        this.size = size;
    }

    /** Returns an immutable copy, or the argument if it is a {@code PartitionList}. */
    static List<PartitionImage> copyOf(List<PartitionImage> partitions) {
        if (partitions instanceof PartitionList || partitions.size() <= CHUNK) {
            return partitions instanceof PartitionList ? partitions : List.copyOf(partitions);
        }
        Draft draft = new Draft(List.of());
        partitions.forEach(draft::add);
        return draft.build();
    }

    @Override
    public PartitionImage get(int index) {
        if (index < 0 || index >= size) {
            throw new IndexOutOfBoundsException("partition " + index + " of " + size);
        }
        return chunks[index >> BITS][index & (CHUNK - 1)];
    }

    @Override
    public int size() {
        return size;
    }

    /** Visits the indexes at which two lists hold different objects. Skips the chunks that they share. */
    @SuppressWarnings("ReferenceEquality") // an unchanged part of the image is the same object
    static void differences(
            List<PartitionImage> before, List<PartitionImage> now, TopicDifference.PartitionVisitor visitor) {
        int maxSize = Math.max(before.size(), now.size());
        for (int from = 0; from < maxSize; from += CHUNK) {
            PartitionImage[] shared = chunk(before, from);
            if (shared == null || shared != chunk(now, from)) {
                for (int index = from; index < Math.min(from + CHUNK, maxSize); index++) {
                    PartitionImage old = index < before.size() ? before.get(index) : null;
                    PartitionImage current = index < now.size() ? now.get(index) : null;
                    if (old != current) {
                        visitor.accept(index, old, current);
                    }
                }
            }
        }
    }

    private static PartitionImage @Nullable [] chunk(List<PartitionImage> list, int from) {
        return list instanceof PartitionList ours && from < ours.size ? ours.chunks[from >> BITS] : null;
    }

    /** Builds the next list, and copies each chunk before its first change. Used once. */
    static final class Draft {

        private final List<PartitionImage[]> chunks;
        private final BitSet copied = new BitSet();
        private int size;

        Draft(List<PartitionImage> base) {
            if (base instanceof PartitionList large) {
                chunks = new ArrayList<>(Arrays.asList(large.chunks));
                size = large.size;
            } else {
                chunks = new ArrayList<>();
                base.forEach(this::add);
            }
        }

        int size() {
            return size;
        }

        void add(PartitionImage partition) {
            if (size == chunks.size() << BITS) {
                copied.set(chunks.size());
                chunks.add(new PartitionImage[CHUNK]);
            }
            size++;
            set(size - 1, partition);
        }

        /** @param index below {@link #size} */
        void set(int index, PartitionImage partition) {
            int chunk = index >> BITS;
            if (!copied.get(chunk)) {
                copied.set(chunk);
                chunks.set(chunk, chunks.get(chunk).clone());
            }
            chunks.get(chunk)[index & (CHUNK - 1)] = partition;
        }

        List<PartitionImage> build() {
            return size <= CHUNK
                    ? chunks.isEmpty() ? List.of() : List.of(Arrays.copyOf(chunks.get(0), size))
                    : new PartitionList(chunks.toArray(new PartitionImage[0][]), size);
        }
    }
}
