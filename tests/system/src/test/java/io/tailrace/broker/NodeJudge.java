// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Decides from a node's log whether the node has failed its test. All fixtures ask it when they close. Thread-safe. */
final class NodeJudge {

    private static final String TIME = "\\d{4}-\\d\\d-\\d\\dT\\S+ ";
    private static final String UNCAUGHT = "Exception in thread ";

    /** An entry is a line of text or JSON, with the stack trace that follows it. */
    private static final Pattern NEXT_ENTRY =
            Pattern.compile("(?m)^(?=" + TIME + "|\\{\"timestamp\"|" + UNCAUGHT + ")");

    private static final Pattern ERROR =
            Pattern.compile(TIME + "ERROR |\\{\"timestamp\":\"[^\"]*\",\"level\":\"ERROR\"|" + UNCAUGHT);

    /** These count at any level, and no test can declare them. */
    private static final Map<String, String> BUGS = Map.of(
            "java.lang.AssertionError", "a broken invariant",
            "LEAK: ", "a leaked buffer",
            "IllegalReferenceCountException", "a buffer that was used after its release");

    private static final int MAX_FAULTS = 10;
    private static final int MAX_ENTRY_CHARS = 2_500;

    private final List<String> expected = new CopyOnWriteArrayList<>();
    private final String test = runningTest();

    /** Accepts each error whose line or stack trace contains one of these texts. */
    void expectError(String... texts) {
        for (String text : texts) {
            if (text.isBlank()) {
                throw new IllegalArgumentException("an empty text would accept every error");
            }
            expected.add(text);
        }
    }

    /** Returns the log's faults. Of those that differ only in numbers, it returns the first. */
    List<String> faultsIn(String log) {
        Causes.Declared.ERRORS.get().forEach(this::expectError);
        Map<String, String> faults = new LinkedHashMap<>();
        NEXT_ENTRY.splitAsStream(log).forEach(entry -> kindsOf(entry)
                .findFirst()
                .ifPresent(kind -> faults.putIfAbsent(
                        kind + entry.lines().findFirst().orElse("").replaceAll("\\d+", ""),
                        kind + ": "
                                + entry.substring(0, Math.min(entry.length(), MAX_ENTRY_CHARS))
                                        .strip())));
        return new ArrayList<>(faults.values());
    }

    private Stream<String> kindsOf(String entry) {
        boolean isUndeclared =
                ERROR.matcher(entry).lookingAt() && expected.stream().noneMatch(entry::contains);
        return Stream.concat(
                BUGS.keySet().stream().filter(entry::contains).map(BUGS::get),
                isUndeclared ? Stream.of("an undeclared error") : Stream.empty());
    }

    /** Creates a folder for logs and thread dumps that outlasts the test's temporary files. */
    Path newFolder() {
        try {
            return Files.createTempDirectory(Files.createDirectories(Path.of("target", "nodes")), test + "-")
                    .toAbsolutePath();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void assertNone(Collection<String> faults, Path folder) {
        if (!faults.isEmpty()) {
            throw new AssertionError(
                    String.join("\n", faults.stream().limit(MAX_FAULTS).toList())
                            + "\nThe logs and thread dumps are in " + folder);
        }
    }

    private static String runningTest() {
        return StackWalker.getInstance()
                .walk(frames -> frames.filter(it -> it.getClassName().startsWith("io.tailrace."))
                        .reduce((inner, outer) -> outer))
                .map(it -> it.getClassName().replaceAll(".*\\.", "") + "."
                        + it.getMethodName().replaceAll("\\W", ""))
                .orElseThrow();
    }
}
