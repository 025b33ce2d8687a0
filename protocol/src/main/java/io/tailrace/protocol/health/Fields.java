// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.health;

import java.util.Arrays;
import java.util.stream.Collectors;

/** Reads and writes a line of fields with tabs between them. A reader ignores further fields at the end. */
final class Fields {

    /** Longer texts are cut, so that a line fits into a string of Kafka's protocol. */
    private static final int MAX_CHARACTERS = 2_000;

    private final String[] fields;
    private int next;

    Fields(String line) {
        this.fields = line.split("\t", -1);
    }

    static String join(Object... values) {
        return Arrays.stream(values).map(it -> plain(it.toString())).collect(Collectors.joining("\t"));
    }

    /** Returns the text on one line and without control characters, which names that users chose may have. */
    static String plain(String text) {
        StringBuilder plain = new StringBuilder();
        text.codePoints()
                .limit(MAX_CHARACTERS)
                .forEach(c -> plain.appendCodePoint(Character.isISOControl(c) ? ' ' : c));
        return plain.toString();
    }

    /** @throws IllegalArgumentException if the field is missing, as do the other readers */
    String text() {
        if (next == fields.length) {
            throw new IllegalArgumentException("a line has only " + next + " fields");
        }
        return fields[next++];
    }

    long number() {
        return Long.parseLong(text());
    }

    int integer() {
        return Integer.parseInt(text());
    }
}
