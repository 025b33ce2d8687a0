// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.kafka.AdminException;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A parsed admin request.
 *
 * @param path the values of the route's path parameters, in order
 * @param query the query parameters
 * @param body empty if there is none
 */
record AdminCall(Visitor visitor, List<String> path, Map<String, String> query, JsonObject body) {

    String name() {
        return path.get(0);
    }

    String text(String parameter) {
        return query.getOrDefault(parameter, "");
    }

    /**
     * Returns a predicate for texts that contain all words of the query parameter {@code search}, in any order and
     * ignoring case.
     */
    Predicate<String> search() {
        List<String> words =
                List.of(text("search").toLowerCase(Locale.ROOT).strip().split("\\s+"));
        return text -> {
            String lower = text.toLowerCase(Locale.ROOT);
            return words.stream().allMatch(lower::contains);
        };
    }

    /**
     * Returns an order of names by their relevance to the search term: an exact match first, then names that begin with
     * it, then the rest. Ties are sorted alphabetically.
     */
    Comparator<String> byRelevance() {
        String wanted = text("search").toLowerCase(Locale.ROOT).strip();
        return Comparator.comparing(
                        (String name) -> !name.toLowerCase(Locale.ROOT).equals(wanted))
                .thenComparing(name -> !name.toLowerCase(Locale.ROOT).startsWith(wanted))
                .thenComparing(Comparator.naturalOrder());
    }

    boolean flag(String parameter) {
        return "true".equals(query.get(parameter));
    }

    /** Returns an integer query parameter, or {@code usual} if it is absent. Throws if it is out of bounds. */
    int number(String parameter, int usual, int least, int most) {
        String text = query.get(parameter);
        if (text == null) {
            return usual;
        }
        if (!text.matches("\\d{1,9}") || Integer.parseInt(text) < least || Integer.parseInt(text) > most) {
            throw AdminException.invalid(parameter + " must be a number from " + least + " to " + most);
        }
        return Integer.parseInt(text);
    }

    /** Returns a field of the request's JSON body, or null if it is absent. Throws if it has another type. */
    <T> @Nullable T field(String name, Class<T> type) {
        Object value = body.getValue(name);
        if (value == null) {
            return null;
        }
        if (!type.isInstance(value)) {
            throw AdminException.invalid(name + " must be " + kind(type));
        }
        return type.cast(value);
    }

    <T> T required(String name, Class<T> type) {
        T value = field(name, type);
        if (value == null) {
            throw AdminException.invalid(name + " is missing");
        }
        return value;
    }

    int wholeNumber(String name, int usual) {
        Number value = field(name, Number.class);
        if (value == null) {
            return usual;
        }
        if (value.doubleValue() != value.intValue()) {
            throw AdminException.invalid(name + " must be a whole number");
        }
        return value.intValue();
    }

    private static String kind(Class<?> type) {
        return type == String.class
                ? "text"
                : type == Boolean.class ? "true or false" : type == Number.class ? "a number" : "an object or a list";
    }
}
