// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Compares two answers in plain form, field by field.
 *
 * <p>Elements of an array are matched by their names. Which ones are there is one field of its own; it is named as the array.
 */
final class AnswerComparison {

    /** The first of these that an element has is its name. */
    private static final List<String> CALLED_BY = List.of(
            "name",
            "topic",
            "topic_name",
            "topic_id",
            "partition_index",
            "partition",
            "partition_id",
            "index",
            "group_id",
            "member_id",
            "resource_name",
            "transactional_id",
            "user",
            "entity_type",
            "key",
            "api_key",
            "node_id",
            "broker_id",
            "base_offset",
            "producer_id");

    /** If an error or a group's leader differs, all dependent fields differ too, so only this field is reported. */
    private static final List<String> DECIDING = List.of("error_code", "leader");

    /** @param field its path, without the keys of elements */
    record Difference(String field, Object expected, Object actual) {

        @Override
        public String toString() {
            return field + ": " + expected + " / " + actual;
        }
    }

    private final List<Difference> differences = new ArrayList<>();
    private int fields;

    private AnswerComparison() {}

    static AnswerComparison of(Map<String, Object> expected, Map<String, Object> actual) {
        AnswerComparison comparison = new AnswerComparison();
        if (expected.containsKey(Peer.OUTCOME) != actual.containsKey(Peer.OUTCOME)) {
            comparison.fields++;
            comparison.differ(
                    Peer.OUTCOME,
                    expected.getOrDefault(Peer.OUTCOME, "an answer"),
                    actual.getOrDefault(Peer.OUTCOME, "an answer"));
        } else {
            comparison.struct("", expected, actual);
        }
        return comparison;
    }

    List<Difference> differences() {
        return differences;
    }

    /** How many fields were compared. */
    int fields() {
        return fields;
    }

    private void struct(String path, Map<?, ?> expected, Map<?, ?> actual) {
        for (String deciding : DECIDING) {
            Object value = plain(expected.get(deciding));
            if (value != null && !value.equals(plain(actual.get(deciding)))) {
                fields++;
                differ(path.isEmpty() ? deciding : path + "." + deciding, expected.get(deciding), actual.get(deciding));
                return;
            }
        }
        Set<Object> names = new LinkedHashSet<>(expected.keySet());
        names.addAll(actual.keySet());
        for (Object name : names) {
            String field = path.isEmpty() ? (String) name : path + "." + name;
            if (expected.containsKey(name) && actual.containsKey(name)) {
                value(field, expected.get(name), actual.get(name));
            } else {
                differ(
                        field,
                        expected.containsKey(name) ? expected.get(name) : "-",
                        actual.containsKey(name) ? actual.get(name) : "-");
            }
        }
    }

    private void value(String field, Object expected, Object actual) {
        if (expected instanceof Map<?, ?> one && actual instanceof Map<?, ?> other) {
            struct(field, one, other);
        } else if (expected instanceof List<?> one && actual instanceof List<?> other) {
            array(field, one, other);
        } else {
            fields++;
            boolean isNoText = field.endsWith("message") && isEmpty(expected) && isEmpty(actual);
            if (!isNoText && !Objects.equals(plain(expected), plain(actual))) {
                differ(field, expected, actual);
            }
        }
    }

    /** For the wording of errors, null and "" are the same. */
    private static boolean isEmpty(Object text) {
        return text == null || text.equals("");
    }

    private void array(String field, List<?> expected, List<?> actual) {
        Map<String, Object> one = called(expected);
        Map<String, Object> other = called(actual);
        fields++;
        if (!one.keySet().equals(other.keySet())) {
            differ(field + "[]", missing(one, other), missing(other, one));
        }
        one.forEach((name, element) -> {
            if (other.containsKey(name) && element instanceof Map<?, ?>) {
                value(field + (field.endsWith("configs") ? "[" + name + "]" : "[]"), element, other.get(name));
            }
        });
    }

    private static String missing(Map<String, Object> there, Map<String, Object> here) {
        return there.keySet().stream()
                .filter(it -> !here.containsKey(it))
                .toList()
                .toString();
    }

    private static Map<String, Object> called(List<?> elements) {
        Map<String, Object> called = new LinkedHashMap<>();
        for (Object element : elements) {
            String name = name(element);
            for (int i = 2; called.containsKey(name); i++) {
                name = name(element) + " again " + i;
            }
            called.put(name, element);
        }
        return called;
    }

    /** Returns the name of an array's element. That of an access rule has all its fields, and that of a rule's resource includes its type. */
    static String name(Object element) {
        if (element instanceof Map<?, ?> fields) {
            if (fields.containsKey("permission_type")) {
                return fields.toString();
            }
            if (fields.containsKey("pattern_type")) {
                return fields.get("resource_type") + " " + fields.get("pattern_type") + " "
                        + fields.get("resource_name");
            }
            return CALLED_BY.stream()
                    .filter(it -> fields.get(it) != null && !Wire.NO_ID.equals(fields.get(it)))
                    .map(it -> String.valueOf(fields.get(it)))
                    .findFirst()
                    .orElse("");
        }
        return String.valueOf(element);
    }

    /** A value that was read from a file has lost the width of its numbers. */
    private static Object plain(Object value) {
        return value instanceof Number number ? String.valueOf(number.doubleValue()) : value;
    }

    private void differ(String field, Object expected, Object actual) {
        differences.add(new Difference(field, expected, actual));
    }
}
