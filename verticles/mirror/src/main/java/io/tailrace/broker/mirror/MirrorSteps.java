// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Function;

/** Runs the asynchronous steps of a mirror, and formats names for its reports. */
final class MirrorSteps {
    private static final int MAX_IN_FLIGHT = 32;
    private static final int SHORT_LIST_NAMES = 10;
    private static final int MAX_NAME_LENGTH = 250;
    private static final int MAX_LIST_LENGTH = 3_000;

    private MirrorSteps() {}

    /**
     * Runs the step for all items, a few at a time; the results are in the items' order. If a step fails, the result
     * fails and no further steps start.
     */
    static <T, R> Future<List<R>> each(Collection<T> items, Function<T, Future<R>> step) {
        List<T> all = List.copyOf(items);
        List<R> results = new ArrayList<>();
        Future<?> done = Future.succeededFuture();
        for (int from = 0; from < all.size(); from += MAX_IN_FLIGHT) {
            List<T> batch = all.subList(from, Math.min(all.size(), from + MAX_IN_FLIGHT));
            done = done.compose(before -> Future.join(batch.stream().map(step).toList()))
                    .map(joined -> results.addAll(joined.list()));
        }
        return done.map(results);
    }

    /** Returns the first ten names in order, and the number of the others. */
    static String shortList(Collection<?> names) {
        return list(names, SHORT_LIST_NAMES);
    }

    /** Like {@link #shortList}, but returns as many names as fit into a few lines. */
    static String longList(Collection<?> names) {
        return list(names, names.size());
    }

    private static String list(Collection<?> names, int maxNames) {
        List<String> sorted = names.stream()
                .map(name -> name.toString().replaceAll("\\p{Cntrl}", " "))
                .map(name -> name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH)))
                .sorted()
                .toList();
        StringJoiner text = new StringJoiner(", ");
        int listed = 0;
        while (listed < Math.min(maxNames, sorted.size()) && text.length() < MAX_LIST_LENGTH) {
            text.add(sorted.get(listed++));
        }
        return text + (listed < sorted.size() ? " and " + (sorted.size() - listed) + " more" : "");
    }

    /** Formats a count, such as "1 topic" or "2 topics". */
    static String count(long number, String thing) {
        return number + " " + thing + (number == 1 ? "" : "s");
    }
}
