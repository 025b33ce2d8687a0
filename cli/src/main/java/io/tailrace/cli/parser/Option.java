// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.parser;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command-line option.
 *
 * @param names its spellings, such as {@code -p} and {@code --partitions}; the last is the canonical one
 * @param value the placeholder of its value, such as {@code N}, or null for a flag
 * @param about one line of help
 * @param aliases its names in Kafka's tools, kcat or rpk, which are accepted but not shown in the help
 */
public record Option(List<String> names, @Nullable String value, String about, List<String> aliases) {

    /** Returns an option with a value. {@code names} are separated by spaces. */
    public static Option of(String names, String value, String about) {
        return new Option(List.of(names.split(" ")), value, about, List.of());
    }

    /** Returns an option without a value. */
    public static Option flag(String names, String about) {
        return new Option(List.of(names.split(" ")), null, about, List.of());
    }

    /** Returns a copy with hidden aliases, which are separated by spaces. */
    public Option aliases(String names) {
        return new Option(this.names, value, about, List.of(names.split(" ")));
    }

    boolean isCalled(String name) {
        return names.contains(name) || aliases.contains(name);
    }

    String name() {
        return names.get(names.size() - 1);
    }
}
