// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Ways to join the asynchronous steps of a mirror, and to name what they concern. */
final class MirrorSteps {
    private static final long PAUSE_MS = 25;
    private static final int AT_ONCE = 32;
    private static final int MOST_NAMED = 10;
    private static final int LONGEST_NAME = 250;

    private MirrorSteps() {}

    /** Repeats the attempt while its failure may pass and the deadline is not over. */
    static <T> Future<T> patiently(Vertx vertx, long deadlineMs, Supplier<Future<T>> attempt) {
        Promise<T> result = Promise.promise();
        attempt(vertx, deadlineMs, attempt, result);
        return result.future();
    }

    private static <T> void attempt(Vertx vertx, long deadlineMs, Supplier<Future<T>> attempt, Promise<T> result) {
        Future.succeededFuture().compose(now -> attempt.get()).onComplete(result::complete, failure -> {
            if (MirrorException.isPassing(failure) && System.currentTimeMillis() < deadlineMs) {
                vertx.setTimer(PAUSE_MS, later -> attempt(vertx, deadlineMs, attempt, result));
            } else {
                result.fail(failure);
            }
        });
    }

    /** Runs the step for all items, a few at a time; the results are in the items' order. Ends after the first portion with a failure. */
    static <T, R> Future<List<R>> each(Collection<T> items, Function<T, Future<R>> step) {
        List<T> all = List.copyOf(items);
        List<R> results = new ArrayList<>();
        Future<?> done = Future.succeededFuture();
        for (int from = 0; from < all.size(); from += AT_ONCE) {
            List<T> portion = all.subList(from, Math.min(all.size(), from + AT_ONCE));
            done = done.compose(before -> Future.join(portion.stream().map(step).toList()))
                    .map(joined -> results.addAll(joined.list()));
        }
        return done.map(results);
    }

    /** The first names in order, and how many more there are. */
    static String some(Collection<?> names) {
        return names.stream()
                        .map(name -> name.toString().replaceAll("\\p{Cntrl}", " "))
                        .map(name -> name.substring(0, Math.min(name.length(), LONGEST_NAME)))
                        .sorted()
                        .limit(MOST_NAMED)
                        .collect(Collectors.joining(", "))
                + (names.size() > MOST_NAMED ? " and " + (names.size() - MOST_NAMED) + " more" : "");
    }

    /** Such as "1 topic" and "2 topics". */
    static String count(long number, String thing) {
        return number + " " + thing + (number == 1 ? "" : "s");
    }
}
