// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The changes that bring one group's offsets in one topic in line with the source. All maps are keyed by partition.
 *
 * <p>Offsets that the mirror has committed follow the source, also when they move back or are deleted. A group may move
 * to this cluster before its topics are switched. It then keeps the offsets that it commits here, unless it has members
 * at the source or its offset there changes.
 *
 * <p>To recognize the mirror's offsets after a restart, the cluster metadata stores their {@link #fingerprint}, or
 * {@link #CHANGING}.
 *
 * @param commits the offsets to commit here
 * @param deletions the partitions whose offsets are to be deleted here
 * @param before the offsets that were copied earlier; they stay valid if the coordinator rejects the changes
 * @param copied the source's offsets as of this plan, which are an input of the next plan
 * @param keepsOwn whether the group keeps an offset that a client has committed here
 * @param isActive whether the offsets will probably change again soon
 */
record GroupPlan(
        Map<Integer, Long> commits,
        Set<Integer> deletions,
        Map<Integer, Long> before,
        Map<Integer, Long> copied,
        boolean keepsOwn,
        boolean isActive) {
    /**
     * Stored in the metadata in place of a hash of the offsets, while the mirror is changing them. It stays as long as
     * the group is active, so that not every copied commit needs a metadata change.
     */
    static final String CHANGING = "changing";

    /** A committed offset. */
    record Position(long offset, String metadata) {}

    /**
     * @param ends the local end offsets, which cap the copied offsets; partitions that are not listed stay unchanged
     * @param remembered {@link #copied} of the last plan that was carried out; null after a restart
     */
    static GroupPlan of(
            Map<Integer, Position> source,
            boolean hasMembersAtSource,
            Map<Integer, Position> here,
            Map<Integer, Long> ends,
            @Nullable Map<Integer, Long> remembered,
            String mark) {
        Map<Integer, Position> wanted = new HashMap<>();
        source.forEach((partition, it) -> {
            Long end = ends.get(partition);
            if (end != null) {
                wanted.put(partition, new Position(Math.min(it.offset(), end), it.metadata()));
            }
        });
        Map<Integer, Long> before = remembered == null ? recall(mark, offsets(here), offsets(wanted)) : remembered;
        Map<Integer, Long> copied = new HashMap<>(before);
        Map<Integer, Long> commits = new HashMap<>();
        Set<Integer> deletions = new HashSet<>();
        boolean keepsOwn = false;
        for (int partition : ends.keySet()) {
            Position theirs = wanted.get(partition);
            Position ours = here.get(partition);
            Long last = theirs == null ? copied.remove(partition) : copied.put(partition, theirs.offset());
            boolean isMirrors = ours == null || (last != null && last == ours.offset());
            if (theirs == null) {
                if (ours != null && isMirrors) {
                    deletions.add(partition);
                }
                keepsOwn |= !isMirrors;
            } else if (ours == null) {
                commits.put(partition, theirs.offset());
            } else if (!theirs.equals(ours)) {
                boolean hasChanged = last == null ? theirs.offset() > ours.offset() : theirs.offset() != last;
                if (isMirrors || hasMembersAtSource || hasChanged) {
                    commits.put(partition, theirs.offset());
                } else {
                    keepsOwn |= theirs.offset() != ours.offset();
                }
            }
        }
        boolean isActive = !copied.isEmpty() && (hasMembersAtSource || (!commits.isEmpty() && !before.isEmpty()));
        return new GroupPlan(commits, deletions, before, copied, keepsOwn, isActive);
    }

    /**
     * Recovers the offsets that the mirror copied before a restart: the local or the source's offsets, whichever match
     * the hash in {@code mark}. Returns an empty map if neither does.
     */
    private static Map<Integer, Long> recall(String mark, Map<Integer, Long> here, Map<Integer, Long> source) {
        if (mark.equals(CHANGING) || mark.equals(fingerprint(here))) {
            return here;
        }
        return mark.equals(fingerprint(source)) ? source : Map.of();
    }

    private static Map<Integer, Long> offsets(Map<Integer, Position> positions) {
        Map<Integer, Long> offsets = new HashMap<>();
        positions.forEach((partition, it) -> offsets.put(partition, it.offset()));
        return offsets;
    }

    /** Returns a hash of these offsets, or {@link MirrorMarks#NONE} if there are none. */
    static String fingerprint(Map<Integer, Long> offsets) {
        StringBuilder text = new StringBuilder();
        new TreeMap<>(offsets)
                .forEach((partition, offset) ->
                        text.append(partition).append(':').append(offset).append(' '));
        return offsets.isEmpty()
                ? MirrorMarks.NONE
                : UUID.nameUUIDFromBytes(text.toString().getBytes(StandardCharsets.US_ASCII))
                        .toString();
    }

    boolean hasChanges() {
        return !commits.isEmpty() || !deletions.isEmpty();
    }

    /**
     * Returns the value to store in the metadata after this plan is applied: a hash of the copied offsets, or
     * {@link #CHANGING} for an active group.
     */
    String mark() {
        return isActive ? CHANGING : fingerprint(copied);
    }
}
