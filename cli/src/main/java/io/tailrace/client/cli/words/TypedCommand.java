// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.words;

import java.io.InputStream;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A command as it was typed, and where it reads and writes.
 *
 * @param words what is no option
 * @param options values by the last name of the option; of one without a value, its name
 */
public record TypedCommand(
        Verb verb,
        List<String> words,
        Map<String, List<String>> options,
        Map<String, String> environment,
        InputStream in,
        PrintStream out,
        PrintStream err) {

    public String word(int index) {
        return words.get(index);
    }

    /** From this word on. */
    public List<String> words(int from) {
        return words.subList(Math.min(from, words.size()), words.size());
    }

    public boolean has(String option) {
        return options.containsKey(option);
    }

    /** The value; the last one if it was given more than once. */
    public Optional<String> value(String option) {
        List<String> all = all(option);
        return all.isEmpty() ? Optional.empty() : Optional.of(all.get(all.size() - 1));
    }

    public List<String> all(String option) {
        return options.getOrDefault(option, List.of());
    }

    public OptionalInt number(String option) {
        Optional<String> value = value(option);
        return value.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Math.toIntExact(number(option, value.get())));
    }

    public static long number(String what, String value) {
        try {
            return Long.parseLong(value.strip().replace("_", ""));
        } catch (NumberFormatException notOne) {
            throw new MisuseException(what + " wants a number, not '" + value + "'");
        }
    }

    /** Of an option that is {@code NAME=VALUE}, as often as it was given. */
    public Map<String, String> pairs(String option) {
        return pairs(option, all(option));
    }

    public static Map<String, String> pairs(String what, List<String> written) {
        Map<String, String> pairs = new LinkedHashMap<>();
        for (String pair : written) {
            int equals = pair.indexOf('=');
            if (equals <= 0) {
                throw new MisuseException(what + " wants NAME=VALUE, not '" + pair + "'");
            }
            pairs.put(pair.substring(0, equals), pair.substring(equals + 1));
        }
        return pairs;
    }
}
