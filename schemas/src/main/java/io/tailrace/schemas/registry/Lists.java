// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** The list methods of Java 21 that this module needs. It runs on Java 17, as a part of the client for schemas. */
final class Lists {
    private Lists() {}

    static <T> T last(List<T> list) {
        return list.get(list.size() - 1);
    }

    static <T> List<T> reversed(List<T> list) {
        List<T> copy = new ArrayList<>(list);
        Collections.reverse(copy);
        return copy;
    }
}
