// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.apply;

import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;

/** Splits work into requests that a busy cluster answers within their timeout. */
final class Batches {

    static final int SIZE = 100;

    private Batches() {}

    static <T> List<List<T>> of(Collection<T> items) {
        List<T> all = List.copyOf(items);
        return IntStream.iterate(0, from -> from < all.size(), from -> from + SIZE)
                .mapToObj(from -> all.subList(from, Math.min(all.size(), from + SIZE)))
                .toList();
    }
}
