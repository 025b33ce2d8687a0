// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.client.cli.CommandLine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A command of {@code tailrace} that runs in this process, with what it prints. */
public final class TypedLine {

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final ByteArrayOutputStream complaints = new ByteArrayOutputStream();
    private int code = -1;

    /** Runs it to its end. A server among the words is taken instead of {@code server}. */
    public static TypedLine run(String server, byte[] input, String... words) {
        TypedLine line = new TypedLine();
        line.start(server, input, words);
        return line;
    }

    /** Runs it to its end, with only these variables. */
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

    /** What is on standard output. */
    public List<String> lines() {
        return printed.toString(UTF_8).lines().toList();
    }

    /** What is on standard error until now. */
    public String complaints() {
        return complaints.toString(UTF_8);
    }
}
