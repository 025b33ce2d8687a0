// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.parser;

import io.tailrace.cli.text.DidYouMean;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Separates the options of a command line from its positional arguments. It accepts {@code --name value},
 * {@code --name=value}, {@code -n value}, {@code -nvalue} and {@code -abc}. Everything after {@code --} is positional.
 */
final class OptionReader {

    /**
     * The positional arguments and the options of a command line.
     *
     * @param options the values by canonical option name; a flag's value is its name
     */
    record Read(List<String> words, Map<String, List<String>> options) {}

    private final List<Option> known;
    private final boolean isLenient;

    private OptionReader(List<Option> known, boolean isLenient) {
        this.known = known;
        this.isLenient = isLenient;
    }

    /** Returns a reader that skips unknown options. */
    static OptionReader lenient(List<Option> known) {
        return new OptionReader(known, true);
    }

    static OptionReader strict(List<Option> known) {
        return new OptionReader(known, false);
    }

    Read read(List<String> typed) {
        List<String> words = new ArrayList<>();
        Map<String, List<String>> options = new LinkedHashMap<>();
        for (int i = 0; i < typed.size(); i++) {
            String word = withHyphens(typed.get(i));
            if (word.equals("--")) {
                words.addAll(typed.subList(i + 1, typed.size()));
                break;
            }
            if (word.length() < 2 || word.charAt(0) != '-') {
                words.add(word);
            } else if (option(word, i + 1 < typed.size() ? typed.get(i + 1) : null, options)) {
                i++;
            }
        }
        return new Read(words, options);
    }

    /** Restores the hyphens of an option that a web page or word processor turned into a dash. */
    private String withHyphens(String word) {
        if (word.isEmpty() || word.charAt(0) < 0x2012) {
            return word;
        }
        String name = word.replaceFirst("^[\u2012-\u2015\u2212]+", "");
        String option = (name.length() == 1 ? "-" : "--") + name;
        return name.length() < word.length() && find(option.replaceFirst("=.*", "")) != null ? option : word;
    }

    /** Parses one option. Returns true if it consumed the next word as its value. */
    private boolean option(String word, @Nullable String next, Map<String, List<String>> options) {
        int equals = word.indexOf('=');
        String name = equals < 0 ? word : word.substring(0, equals);
        String value = equals < 0 ? null : word.substring(equals + 1);
        Option option = find(name);
        if (option == null && !word.startsWith("--")) {
            int at = 1;
            for (option = find(word, at); option != null && option.value() == null; option = find(word, at)) {
                put(options, option, option.name());
                if (++at == word.length()) {
                    return false;
                }
            }
            value = at + 1 < word.length() ? word.substring(at + 1) : null;
        }
        if (option == null) {
            if (isLenient) {
                return false;
            }
            // Any two letters are one edit apart, so only long names are worth a suggestion.
            throw new MisuseException("there is no option " + name
                    + DidYouMean.question(
                            name,
                            known.stream()
                                    .flatMap(one -> one.names().stream())
                                    .filter(it -> it.length() > 2)
                                    .toList()));
        }
        if (option.value() == null) {
            if (value == null || value.equalsIgnoreCase("true")) {
                put(options, option, option.name());
            } else if (!value.equalsIgnoreCase("false")) {
                throw new MisuseException(name + " takes no value");
            }
            return false;
        }
        if (value != null) {
            put(options, option, value);
            return false;
        }
        if (next == null || find(next) != null) {
            if (isLenient) {
                return false;
            }
            throw new MisuseException(name + " needs a value: " + option.value());
        }
        put(options, option, next);
        return true;
    }

    private static void put(Map<String, List<String>> options, Option option, String value) {
        options.computeIfAbsent(option.name(), first -> new ArrayList<>()).add(value);
    }

    private @Nullable Option find(String word, int at) {
        return find("-" + word.charAt(at));
    }

    private @Nullable Option find(String name) {
        for (Option option : known) {
            if (option.isCalled(name)) {
                return option;
            }
        }
        return null;
    }
}
