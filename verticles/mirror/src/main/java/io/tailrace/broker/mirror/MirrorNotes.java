// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What an operator has to know about a mirror, as sentences with the names that they concern. */
final class MirrorNotes {
    /** So many fit the message of a response. */
    private static final int MOST_CHARACTERS = 9_000;

    private final Map<String, Set<String>> names = new LinkedHashMap<>();

    /** @param sentence without its full stop; the names follow it */
    void add(String sentence, String name) {
        names.computeIfAbsent(sentence, first -> new HashSet<>()).add(name);
    }

    void add(String sentence) {
        names.putIfAbsent(sentence, new HashSet<>());
    }

    /** Turns the failure of a step into a note. */
    Future<?> orNote(String sentence, Future<?> step) {
        return step.onFailure(failure -> add(sentence + ": " + MirrorException.reason(failure)))
                .otherwiseEmpty();
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        int room = MOST_CHARACTERS;
        for (Map.Entry<String, Set<String>> note : names.entrySet()) {
            String line = note.getValue().isEmpty()
                    ? note.getKey()
                    : note.getKey() + ": " + MirrorSteps.some(note.getValue());
            room -= line.length();
            if (room < 0) {
                lines.add("There are " + (names.size() - lines.size()) + " more notes.");
                break;
            }
            lines.add(line.endsWith(".") ? line : line + ".");
        }
        return lines;
    }
}
