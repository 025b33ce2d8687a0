// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.health;

import java.util.NavigableSet;
import java.util.TreeSet;

/** Keeps the first few of any number of names, for a message. */
final class NameSample {

    private static final int MAX_NAMES = 3;

    private final NavigableSet<String> names = new TreeSet<>();
    private boolean hasMore;

    void add(String name) {
        if (names.add(name) && names.size() > MAX_NAMES) {
            names.pollLast();
            hasMore = true;
        }
    }

    @Override
    public String toString() {
        return String.join(", ", names) + (hasMore ? " and others" : "");
    }

    /** Returns a text such as "1 topic" or "2 topics". */
    static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }
}
