// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import java.util.ArrayDeque;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Decides which logs are unloaded from memory: those unused for {@link #IDLE_MS}, and the least recently used ones above a limit.
 * The limit falls as the number of logs grows, because an unloaded log takes some memory too.
 *
 * <p>The logs form a queue. The first one is unloaded, unless it was used since it was queued; then it moves to the end. So using
 * a log costs nothing here, and a check that unloads none takes constant time.
 *
 * @param <L> a log
 */
final class LogsInMemory<L> {

    /** A log that is unused for this long is unloaded even if there is room for it. */
    static final long IDLE_MS = 300_000;

    private record Place<L>(L log, long sinceMs) {}

    /** Two logs that rest take as much as one that does not takes more than they. */
    private static final int RESTING_FOR_ONE = 2;

    /** So much of the room is for logs in use, however many rest. */
    private static final int LEAST_SHARE = 4;

    /** So many may be loaded above the number that is to stay, before others have to leave. */
    private static final int MOST_AHEAD = 2_000;

    private final int room;
    private final ToLongFunction<L> usedAtMs;
    private final ArrayDeque<Place<L>> queue = new ArrayDeque<>();

    /**
     * @param room for so many logs there is memory if no others rest
     * @param usedAtMs when a log was last used
     */
    LogsInMemory(int room, ToLongFunction<L> usedAtMs) {
        this.room = room;
        this.usedAtMs = usedAtMs;
    }

    int size() {
        return queue.size();
    }

    /**
     * Above this number, even recently used logs are unloaded.
     *
     * @param all how many logs there are, in memory or not
     */
    int most(int all) {
        return Math.max(room / LEAST_SHARE, room - all / RESTING_FOR_ONE);
    }

    /** Whether so many were loaded since the last {@link #look} that there should be one before more are. */
    boolean isCrowded(int all) {
        int most = most(all);
        return queue.size() > most + Math.min(most, MOST_AHEAD);
    }

    /** The log is in memory now, and was not before. */
    void add(L log, long nowMs) {
        queue.add(new Place<>(log, nowMs));
    }

    /**
     * Has logs leave the memory.
     *
     * @param all how many logs there are, in memory or not
     * @param leaves has a log leave the memory; false if it cannot now, and is to be asked again later
     */
    void look(long nowMs, int all, Predicate<L> leaves) {
        int most = most(all);
        for (int left = queue.size(); left > 0; left--) {
            Place<L> first = queue.getFirst();
            if (queue.size() <= most && nowMs - first.sinceMs < IDLE_MS) {
                return;
            }
            queue.removeFirst();
            long used = usedAtMs.applyAsLong(first.log);
            if (used > first.sinceMs) {
                queue.add(new Place<>(first.log, used));
            } else if (!leaves.test(first.log)) {
                queue.add(new Place<>(first.log, nowMs));
            }
        }
    }
}
