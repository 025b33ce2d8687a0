// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What this node knows about remote objects: which are missing or damaged, and which it has read lately. Thread-safe. */
final class ObjectHealth {
    /** Beyond this number of ranges, further damage is not listed. It is found again when others have been repaired. */
    private static final int MAX_DAMAGES = 10_000;

    /** Beyond this number, the oldest verification is forgotten, which costs one more download of that object. */
    private static final int MAX_VERIFIED = 10_000;

    /**
     * An offset range that cannot be read from the store.
     *
     * @param objects the number of objects in the range
     * @param nextCheckMs when to look at the range again, on the steady clock
     * @param isLost true if this node, as the leader, has found no copy from which to write the objects again
     */
    record Damage(
            PartitionKey partition,
            long generation,
            long startOffset,
            long endOffset,
            long objects,
            String cause,
            long nextCheckMs,
            boolean isLost) {
        /** Creates damage that no repair has been tried for. */
        Damage(
                PartitionKey partition,
                long generation,
                long startOffset,
                long endOffset,
                long objects,
                String cause,
                long nextCheckMs) {
            this(partition, generation, startOffset, endOffset, objects, cause, nextCheckMs, false);
        }

        static Damage of(
                PartitionKey partition,
                long generation,
                RemoteSpan span,
                String cause,
                long nextCheckMs,
                boolean isLost) {
            return new Damage(
                    partition,
                    generation,
                    span.startOffset(),
                    span.endOffset(),
                    span.objectCount(),
                    cause,
                    nextCheckMs,
                    isLost);
        }

        String describe() {
            return partition.topicPartition() + ": offsets " + startOffset + " to " + (endOffset - 1)
                    + " cannot be read from the remote store: " + cause;
        }

        boolean overlaps(long otherGeneration, long from, long toExclusive) {
            return generation == otherGeneration && startOffset < toExclusive && endOffset > from;
        }

        /** Returns true if the image proves that the records have been deleted. */
        boolean isObsolete(RemoteImage image) {
            RemoteLog log = image.log(partition.topicId(), partition.partition());
            return log == null || log.generation() != generation || log.startOffset() >= endOffset;
        }
    }

    private final Map<PartitionKey, List<Damage>> damages = new LinkedHashMap<>();
    private final LinkedHashMap<RemoteSpan.ObjectRef, Long> verifiedMs = new LinkedHashMap<>();
    private int count;

    synchronized List<Damage> damages() {
        return damages.values().stream().flatMap(List::stream).toList();
    }

    synchronized long damagedObjects(PartitionKey partition) {
        return damages.getOrDefault(partition, List.of()).stream()
                .mapToLong(Damage::objects)
                .sum();
    }

    synchronized Optional<Damage> find(PartitionKey partition, long generation, long from, long toExclusive) {
        return damages.getOrDefault(partition, List.of()).stream()
                .filter(it -> it.overlaps(generation, from, toExclusive))
                .findFirst();
    }

    /** Records damage that is to be checked at once, unless it is known. */
    void suspect(PartitionKey partition, long generation, RemoteSpan span, String cause) {
        suspect(Damage.of(partition, generation, span, cause, Long.MIN_VALUE, false));
    }

    synchronized void suspect(Damage damage) {
        if (count < MAX_DAMAGES
                && find(damage.partition, damage.generation, damage.startOffset, damage.endOffset)
                        .isEmpty()) {
            damages.computeIfAbsent(damage.partition, first -> new ArrayList<>())
                    .add(damage);
            count++;
        }
    }

    /** Records the result of a check that has failed. */
    synchronized void damaged(Damage damage) {
        clear(damage.partition, damage.generation, damage.startOffset, damage.endOffset);
        suspect(damage);
    }

    /** Forgets the damage in a range. What remains of a wider range after it is due for a check. */
    synchronized void clear(PartitionKey partition, long generation, long from, long toExclusive) {
        List<Damage> known = damages.getOrDefault(partition, List.of());
        for (Damage it : List.copyOf(known)) {
            if (it.overlaps(generation, from, toExclusive)) {
                remove(it);
                if (it.endOffset > toExclusive) {
                    long objects = Math.max(1, it.objects - 1);
                    suspect(new Damage(
                            partition, generation, toExclusive, it.endOffset, objects, it.cause, Long.MIN_VALUE));
                }
            }
        }
    }

    synchronized void remove(Damage damage) {
        List<Damage> known = damages.get(damage.partition);
        if (known != null && known.remove(damage)) {
            count--;
            if (known.isEmpty()) {
                damages.remove(damage.partition);
            }
        }
    }

    /** Records that the whole object has been read and found intact. */
    synchronized void verified(RemoteSpan object, long nowMs) {
        verifiedMs.putLast(object.object(), nowMs);
        if (verifiedMs.size() > MAX_VERIFIED) {
            verifiedMs.pollFirstEntry();
        }
    }

    synchronized boolean wasVerifiedSince(RemoteSpan object, long sinceMs) {
        Long atMs = verifiedMs.get(object.object());
        return atMs != null && atMs >= sinceMs;
    }
}
