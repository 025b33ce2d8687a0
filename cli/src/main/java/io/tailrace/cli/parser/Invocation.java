// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.parser;

import java.io.InputStream;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * A parsed command with its environment and streams.
 *
 * @param words the positional arguments
 * @param options the values by canonical option name; a flag's value is its name
 */
public record Invocation(
        CommandSpec spec,
        List<String> words,
        Map<String, List<String>> options,
        Map<String, String> environment,
        InputStream in,
        PrintStream out,
        PrintStream err) {

    public String word(int index) {
        return words.get(index);
    }

    /** Returns the positional arguments from index {@code from} on. */
    public List<String> words(int from) {
        return words.subList(Math.min(from, words.size()), words.size());
    }

    public boolean has(String option) {
        return options.containsKey(option);
    }

    /** Returns the option's last value, if any. */
    public Optional<String> value(String option) {
        List<String> all = all(option);
        return all.isEmpty() ? Optional.empty() : Optional.of(all.get(all.size() - 1));
    }

    public List<String> all(String option) {
        return options.getOrDefault(option, List.of());
    }

    /** Returns the values of a repeatable option, each split at its commas. */
    public List<String> items(String option) {
        return all(option).stream().flatMap(it -> Stream.of(it.split(","))).toList();
    }

    public double decimal(String option, double fallback) {
        Optional<String> value = value(option);
        try {
            return value.isEmpty() ? fallback : Double.parseDouble(value.get());
        } catch (NumberFormatException invalid) {
            throw new MisuseException(option + " needs a number, not '" + value.get() + "'");
        }
    }

    public OptionalInt number(String option) {
        Optional<String> value = value(option);
        return value.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Math.toIntExact(number(option, value.get())));
    }

    public static long number(String what, String value) {
        try {
            return Long.parseLong(value.strip().replace("_", ""));
        } catch (NumberFormatException invalid) {
            throw new MisuseException(what + " needs a number, not '" + value + "'");
        }
    }

    /** Returns all values of a repeatable {@code NAME=VALUE} option. */
    public Map<String, String> pairs(String option) {
        return pairs(option, all(option));
    }

    public static Map<String, String> pairs(String what, List<String> written) {
        Map<String, String> pairs = new LinkedHashMap<>();
        for (String pair : written) {
            int equals = pair.indexOf('=');
            if (equals <= 0) {
                throw new MisuseException(what + " needs NAME=VALUE, not '" + pair + "'");
            }
            pairs.put(pair.substring(0, equals), pair.substring(equals + 1));
        }
        return pairs;
    }
}
