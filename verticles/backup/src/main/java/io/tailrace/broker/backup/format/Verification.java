// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The results of reading a backup's objects back. Each catalog stores them, so they survive restarts.
 *
 * @param verifiedMs the start of the last pass whose findings are all repaired in the newest point; 0 if there is none
 * @param passBegunMs the start of a later pass; 0 if there is none
 * @param passReachedMs that pass has read the objects from before this time; {@link #FINISHED} at its end
 * @param unrepaired the number of damaged objects that the newest point needs
 * @param damaged objects and catalogs that were found damaged or missing, each with the last time that a point needed it
 */
public record Verification(
        long verifiedMs, long passBegunMs, long passReachedMs, int unrepaired, Map<ObjectId, Long> damaged) {

    public static final Verification NONE = new Verification(0, 0, 0, 0, Map.of());

    public static final long FINISHED = Long.MAX_VALUE;

    /** Every point repeats the list, so it must stay small. */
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
     * Returns the state for a new point. A finished pass counts once a point needs none of the damaged objects.
     *
     * @param needed the damaged objects that the point needs
     * @param expiredMs no point from before this time exists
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

    /** Returns the form for a catalog. If damage does not fit, the pass is dropped too, so that the next run finds it again. */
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
