// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The progress and results of verifying a backup, in passes that each read all of its objects. Each catalog stores this
 * record, so it survives restarts.
 *
 * @param verifiedMs the start of the last pass that has finished, with all damage repaired; 0 if there is none
 * @param passBegunMs the start of the current pass; 0 if there is none
 * @param passReachedMs the current pass has read all objects written before this time; {@link #FINISHED} when it has
 *     read all
 * @param unrepaired the number of damaged objects that the newest restore point needs
 * @param damaged the objects and catalogs that were found damaged or missing, each with the last time that a restore
 *     point needed it
 */
public record Verification(
        long verifiedMs, long passBegunMs, long passReachedMs, int unrepaired, Map<ObjectId, Long> damaged) {

    public static final Verification NONE = new Verification(0, 0, 0, 0, Map.of());

    public static final long FINISHED = Long.MAX_VALUE;

    /** The maximum number of damaged objects to store. The list is part of every catalog, so it must stay small. */
    private static final int MAX_STORED = 256;

    public Verification {
        damaged = Map.copyOf(damaged);
    }

    public boolean isPassRunning() {
        return passBegunMs > 0 && passReachedMs != FINISHED;
    }

    public Verification withPass(long begunMs, long reachedMs) {
        return new Verification(verifiedMs, begunMs, reachedMs, unrepaired, damaged);
    }

    public Verification withDamage(int changedUnrepaired, Map<ObjectId, Long> changed) {
        return new Verification(verifiedMs, passBegunMs, passReachedMs, changedUnrepaired, changed);
    }

    /**
     * Returns the verification state to store with a new restore point. A finished pass sets {@code verifiedMs} once a
     * restore point needs no damaged object.
     *
     * @param needed the damaged objects that the new restore point needs
     * @param expiredMs the time before which all restore points have expired
     */
    public Verification atPoint(Set<ObjectId> needed, long timeMs, long expiredMs) {
        Map<ObjectId, Long> kept = new HashMap<>(damaged);
        needed.forEach(object -> kept.put(object, timeMs));
        kept.values().removeIf(neededMs -> neededMs < expiredMs);
        if (!needed.isEmpty()) {
            return withDamage(needed.size(), kept);
        }
        return passReachedMs == FINISHED
                ? new Verification(passBegunMs, 0, 0, 0, newest(kept))
                : withDamage(0, newest(kept));
    }

    /**
     * Returns this state, shortened to fit into a catalog. If damaged objects must be dropped from the list, the
     * current pass is dropped too, so that the next run finds them again.
     */
    Verification toStore() {
        return damaged.size() <= MAX_STORED ? this : new Verification(verifiedMs, 0, 0, unrepaired, newest(damaged));
    }

    private static Map<ObjectId, Long> newest(Map<ObjectId, Long> all) {
        return all.entrySet().stream()
                .sorted(Map.Entry.<ObjectId, Long>comparingByValue(Comparator.reverseOrder())
                        .thenComparing(Map.Entry.comparingByKey(ObjectId.ORDER)))
                .limit(MAX_STORED)
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }
}
