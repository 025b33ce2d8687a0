// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.keys;

import java.util.List;

/**
 * Chooses the runs to merge so that an index returns to {@link #TARGET_RUNS} runs, however large it is. A look-up reads each run, so this
 * number bounds its reads.
 *
 * <p>New runs are merged into the newest of the three, which gets more expensive as that run grows. When its entries have been rewritten
 * as often as those of the run before it, these two are merged instead, and likewise for the oldest run. The number of times
 * that an entry is written grows with the cube root of the size of the index.
 */
final class MergePolicy {

    static final int TARGET_RUNS = 3;

    /** The number of runs at which an index stops adding entries until a merge has finished. */
    static final int MAX_RUNS = 16;

    /** The number of runs that an index accumulates while it catches up, because one wide merge is cheaper than many narrow ones. */
    static final int CATCH_UP_RUNS = MAX_RUNS / 2;

    private MergePolicy() {}

    /**
     * Returns adjacent runs to merge, or an empty list if there are few enough or no merge fits on the disk.
     *
     * @param runs oldest first
     * @param roomBytes the disk space that the new run may take
     * @param rewritesOldest true to include the oldest run even if the number of runs does not require it
     */
    static List<Run> choose(List<Run> runs, long roomBytes, boolean rewritesOldest) {
        if (runs.size() > CATCH_UP_RUNS) {
            // A long merge of nearly MAX_RUNS runs would leave no room for new ones, so merge the newer runs first.
            return ifFits(runs.subList(TARGET_RUNS, runs.size()), roomBytes);
        }
        int width = Math.max(1, runs.size() - TARGET_RUNS + 1);
        List<Run> chosen = rewritesOldest ? ifFits(runs.subList(0, width), roomBytes) : List.of();
        for (int first = 0; chosen.isEmpty() && width > 1 && first < TARGET_RUNS; first++) {
            if (first == TARGET_RUNS - 1 || rewrites(runs, first + 1) >= rewrites(runs, first)) {
                chosen = ifFits(runs.subList(first, first + width), roomBytes);
            }
        }
        return chosen;
    }

    /**
     * Estimates how often the entries of one of the first three runs have been written. After {@code n} rewrites, these runs are about
     * {@code n^3 / 6}, {@code n^2 / 2} and {@code n} times as large as the new runs together.
     */
    private static double rewrites(List<Run> runs, int index) {
        double size = (double) runs.get(index).sizeBytes() / sizeBytes(runs.subList(TARGET_RUNS, runs.size()));
        return switch (index) {
            case 0 -> Math.cbrt(6 * size);
            case 1 -> Math.sqrt(2 * size);
            default -> size;
        };
    }

    private static List<Run> ifFits(List<Run> runs, long roomBytes) {
        return sizeBytes(runs) <= roomBytes ? runs : List.of();
    }

    private static long sizeBytes(List<Run> runs) {
        return runs.stream().mapToLong(Run::sizeBytes).sum();
    }
}
