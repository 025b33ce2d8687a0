// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigDef.Type;

/**
 * The definition of a configuration key.
 *
 * @param name the key's name, which is Kafka's if Kafka has one
 * @param type the type that DescribeConfigs reports
 * @param fallback the default as text; empty if there is none
 * @param allowed a description of the valid values, with their unit
 * @param doc the documentation, in one or two sentences
 * @param parse converts text to a value; throws {@link IllegalArgumentException} if it is invalid
 */
public record Key<T>(String name, Type type, String fallback, String allowed, String doc, Function<String, T> parse) {

    /** Thrown by {@link #parse} for a number outside the key's range. */
    static final class OutOfRangeException extends IllegalArgumentException {

        private static final long serialVersionUID = 1L;

        /** A valid value that can take the number's place. */
        final String substitute;

        OutOfRangeException(Object substitute) {
            this.substitute = substitute.toString();
        }
    }

    static Key<Integer> integer(String name, int fallback, int lowest, String unit, String doc) {
        return integer(name, fallback, lowest, Integer.MAX_VALUE, unit, doc);
    }

    static Key<Integer> integer(String name, int fallback, int lowest, int highest, String unit, String doc) {
        return new Key<>(name, Type.INT, Integer.toString(fallback), range(lowest, highest, unit), doc, text -> {
            return (int) within(Long.parseLong(text), lowest, highest, fallback);
        });
    }

    static Key<Long> number(String name, long fallback, long lowest, String unit, String doc) {
        return new Key<>(name, Type.LONG, Long.toString(fallback), range(lowest, Long.MAX_VALUE, unit), doc, text -> {
            return within(Long.parseLong(text), lowest, Long.MAX_VALUE, fallback);
        });
    }

    /** Checks a range. The substitute is the nearest valid number, or the default for a negative one, which has no meaning. */
    private static long within(long value, long lowest, long highest, long fallback) {
        if (value < lowest || value > highest) {
            throw new OutOfRangeException(value < 0 ? fallback : Math.clamp(value, lowest, highest));
        }
        return value;
    }

    static Key<Boolean> flag(String name, boolean fallback, String doc) {
        return new Key<>(name, Type.BOOLEAN, Boolean.toString(fallback), "true or false", doc, text -> {
            String value = text.toLowerCase(Locale.ROOT);
            require(value.equals("true") || value.equals("false"));
            return value.equals("true");
        });
    }

    static Key<String> text(String name, String fallback, String allowed, String doc) {
        return new Key<>(name, Type.STRING, fallback, allowed, doc, text -> {
            require(!text.isEmpty());
            return text;
        });
    }

    /** Returns a key for an optional string. An empty value means absent. */
    static Key<Optional<String>> optional(String name, String allowed, String doc) {
        return new Key<>(
                name, Type.STRING, "", allowed, doc, text -> text.isEmpty() ? Optional.empty() : Optional.of(text));
    }

    /** Returns a key for an optional string that must match a pattern, because it is used in files and names. */
    static Key<Optional<String>> matching(String name, String pattern, String allowed, String doc) {
        Key<Optional<String>> text = optional(name, allowed, doc);
        return new Key<>(name, text.type(), text.fallback(), allowed, doc, value -> {
            require(value.matches(pattern));
            return text.parse().apply(value);
        });
    }

    /** Returns a key for an optional secret, which is never shown to clients. */
    static Key<Optional<String>> password(String name, String doc) {
        return password(name, "any text", doc);
    }

    static Key<Optional<String>> password(String name, String allowed, String doc) {
        Key<Optional<String>> text = optional(name, allowed, doc);
        return new Key<>(name, Type.PASSWORD, text.fallback(), text.allowed(), doc, text.parse());
    }

    /** Returns a copy of this key with another name. */
    Key<T> named(String other) {
        return new Key<>(other, type, fallback, allowed, doc, parse);
    }

    /** Returns a key for a comma-separated list. */
    static Key<List<String>> list(String name, String fallback, String allowed, String doc) {
        return new Key<>(name, Type.LIST, fallback, allowed, doc, Key::split);
    }

    /** Returns a key for one of the given words, ignoring case. */
    static Key<String> choice(String name, String fallback, List<String> words, String doc) {
        return new Key<>(name, Type.STRING, fallback, "one of " + String.join(", ", words), doc, text -> {
            String value = text.toLowerCase(Locale.ROOT);
            require(words.contains(value));
            return value;
        });
    }

    /** Returns the environment variable that sets this key: {@code log.dirs} is set by {@code TAILRACE_LOG_DIRS}. */
    public String variable() {
        return variable(name);
    }

    static String variable(String name) {
        return "TAILRACE_" + name.replaceAll("[^A-Za-z0-9]", "_").toUpperCase(Locale.ROOT);
    }

    /** Returns the key name that corresponds to an unknown variable, for error messages. */
    static String nameLike(String variable) {
        return variable.substring("TAILRACE_".length()).toLowerCase(Locale.ROOT).replace('_', '.');
    }

    static List<String> split(String text) {
        return Arrays.stream(text.split(",", -1))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
    }

    static void require(boolean allowed) {
        if (!allowed) {
            throw new IllegalArgumentException();
        }
    }

    private static String range(long lowest, long highest, String unit) {
        String what = unit.isEmpty() ? "a whole number" : "a whole number of " + unit;
        return highest == Integer.MAX_VALUE || highest == Long.MAX_VALUE
                ? what + ", " + lowest + " or more"
                : what + " from " + lowest + " to " + highest;
    }
}
