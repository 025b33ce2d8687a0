// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.plan;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Joins the parts of an object's name. The metadata stores the result, so the encoding must not change. */
final class Words {

    private Words() {}

    static String join(String... parts) {
        return Stream.of(parts)
                .map(part -> part.replace("%", "%25").replace(" ", "%20"))
                .collect(Collectors.joining(" "));
    }

    /** Returns exactly {@code count} parts, of which missing ones are empty. */
    static List<String> split(String name, int count) {
        return Stream.concat(Stream.of(name.split(" ", -1)), Stream.generate(() -> ""))
                .limit(count)
                .map(part -> part.replace("%20", " ").replace("%25", "%"))
                .toList();
    }
}
