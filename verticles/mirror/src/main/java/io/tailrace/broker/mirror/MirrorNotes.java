// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Sentences for the operator, each with the names that it concerns. A <em>problem</em> is data that the mirror should copy and does not; it fails the status and
 * the switch. Other notes only inform.
 */
final class MirrorNotes {
    /** The maximum total length of the lines, which must fit into the message field of a response. */
    static final int MAX_CHARACTERS = 9_000;

    private final Map<String, Set<String>> problems = new LinkedHashMap<>();
    private final Map<String, Set<String>> notes = new LinkedHashMap<>();

    /** @param sentence without its full stop; the names follow it */
    void add(String sentence, String name) {
        notes.computeIfAbsent(sentence, first -> new HashSet<>()).add(name);
    }

    void add(String sentence) {
        notes.putIfAbsent(sentence, new HashSet<>());
    }

    void addProblem(String sentence, String name) {
        problems.computeIfAbsent(sentence, first -> new HashSet<>()).add(name);
    }

    void addProblem(String sentence) {
        problems.putIfAbsent(sentence, new HashSet<>());
    }

    /** Adds a note if {@code step} fails. The returned future never fails. */
    Future<?> orNote(String sentence, Future<?> step) {
        return step.onFailure(failure -> add(sentence + ": " + MirrorException.reason(failure)))
                .otherwiseEmpty();
    }

    /** Adds a problem if {@code step} fails. The returned future never fails. */
    Future<?> orProblem(String sentence, Future<?> step) {
        return step.onFailure(failure -> addProblem(sentence + ": " + MirrorException.reason(failure)))
                .otherwiseEmpty();
    }

    List<String> problems() {
        return problems.entrySet().stream().map(MirrorNotes::problemLine).toList();
    }

    /**
     * Returns the problems that concern particular topics, groups or users. It omits failed requests, which also occur
     * while the source is merely going down.
     */
    List<String> namedProblems() {
        return problems.entrySet().stream()
                .filter(it -> !it.getValue().isEmpty())
                .map(MirrorNotes::problemLine)
                .toList();
    }

    /** Returns the problems that concern one of these names. */
    List<String> problemsOf(Set<String> names) {
        return problems.entrySet().stream()
                .filter(it -> !Collections.disjoint(it.getValue(), names))
                .map(MirrorNotes::problemLine)
                .toList();
    }

    /** Returns the problems, and then the other notes. */
    List<String> lines() {
        return fit(Stream.concat(
                        problems().stream(),
                        notes.entrySet().stream().map(it -> line(it.getKey(), MirrorSteps.shortList(it.getValue()))))
                .toList());
    }

    /** Returns the lines that fit into a response, followed by a line that counts the omitted ones. */
    static List<String> fit(List<String> all) {
        List<String> lines = new ArrayList<>();
        int room = MAX_CHARACTERS;
        for (String line : all) {
            room -= line.length();
            if (room < 0) {
                lines.add("There are " + (all.size() - lines.size()) + " more notes.");
                break;
            }
            lines.add(line);
        }
        return lines;
    }

    private static String problemLine(Map.Entry<String, Set<String>> problem) {
        return line(problem.getKey(), MirrorSteps.longList(problem.getValue()));
    }

    private static String line(String sentence, String names) {
        String line = names.isEmpty() ? sentence : sentence + ": " + names;
        return line.endsWith(".") ? line : line + ".";
    }
}
