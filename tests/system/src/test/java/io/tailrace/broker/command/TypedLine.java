// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cli.CommandLine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs a {@code tailrace} command in this process, and captures its output. */
public final class TypedLine {

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final ByteArrayOutputStream complaints = new ByteArrayOutputStream();
    private int code = -1;

    /** Runs the command to completion. A server in its arguments overrides {@code server}. */
    public static TypedLine run(String server, byte[] input, String... words) {
        TypedLine line = new TypedLine();
        line.start(server, input, words);
        return line;
    }

    /** Runs the command to completion, with only these environment variables. */
    static TypedLine run(Map<String, String> environment, String... words) {
        TypedLine line = new TypedLine();
        line.start(environment, new byte[0], words);
        return line;
    }

    void start(String server, byte[] input, String... words) {
        start(
                System.getenv(),
                input,
                Stream.concat(Stream.of("--server", server), Stream.of(words)).toArray(String[]::new));
    }

    private void start(Map<String, String> environment, byte[] input, String... all) {
        code = new CommandLine(
                        Map.of(),
                        () -> "tailrace 1.2.3 commit abc123 (Java 25)",
                        environment,
                        new ByteArrayInputStream(input),
                        new PrintStream(printed, false, UTF_8),
                        new PrintStream(complaints, false, UTF_8))
                .run(all)
                .orElseThrow();
    }

    public int code() {
        return code;
    }

    byte[] printed() {
        return printed.toByteArray();
    }

    /** Returns the lines of standard output. */
    public List<String> lines() {
        return printed.toString(UTF_8).lines().toList();
    }

    /** Returns the text that the command has written to standard error so far. */
    public String complaints() {
        return complaints.toString(UTF_8);
    }
}
