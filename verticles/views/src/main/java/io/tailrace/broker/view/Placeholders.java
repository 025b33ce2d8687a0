// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** What Debezium writes for a long value that an update has not changed, because PostgreSQL does not log it. */
final class Placeholders {

    private static final String TEXT = "__debezium_unavailable_value";
    private static final Set<String> FORMS = forms();

    private Placeholders() {}

    /** Returns the JSON for texts, bytes, maps, and arrays of texts, bytes, numbers and UUIDs. */
    private static Set<String> forms() {
        String text = '"' + TEXT + '"';
        String bytes = '"' + Base64.getEncoder().encodeToString(TEXT.getBytes(UTF_8)) + '"';
        String map = "{" + text + ":" + text + "}";
        return Set.of(
                text,
                bytes,
                map,
                '"' + map.replace("\"", "\\\"") + '"',
                "[" + text + "]",
                "[" + bytes + "]",
                Arrays.toString(TEXT.getBytes(UTF_8)).replace(" ", ""),
                "[\"" + UUID.nameUUIDFromBytes(TEXT.getBytes(UTF_8)) + "\"]");
    }

    static boolean is(@Nullable String json) {
        return json != null
                && json.length() > TEXT.length()
                && json.length() < 8 * TEXT.length()
                && FORMS.contains(json);
    }

    /** Returns the row with the values of its previous version in place of the placeholders. */
    static String fill(String row, String previous) {
        Map<String, String> now = Columns.split(row);
        Map<String, String> before = Columns.split(previous);
        return Columns.join(now.keySet(), name -> (is(now.get(name)) ? before : now).getOrDefault(name, Columns.NULL));
    }
}
