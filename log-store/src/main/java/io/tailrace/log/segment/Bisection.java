// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

import java.util.function.IntPredicate;

/** Binary search over index entries and segments. */
final class Bisection {

    private Bisection() {}

    /**
     * Returns the index of the first entry that passes the test, or {@code count} if none does.
     *
     * @param test must be monotonic: if an entry passes, all later ones do
     */
    static int first(int count, IntPredicate test) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (test.test(middle)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
