// SPDX-License-Identifier: Apache-2.0
package io.tailrace.support;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A program that a test runs to completion or starts in the background. Its standard error is merged into its output; a
 * test that needs the two apart, or reads them through a pipe, uses {@link ProcessBuilder}.
 */
public final class Command {

    /** The exit code and the output of a command that has ended. */
    public record Result(int exitCode, String output) {

        /** Returns the output, or fails the test with it if the exit code is not 0. */
        public String assertSuccess() {
            assertThat(exitCode).as("exit code, after this output:%n%s", output).isZero();
            return output;
        }
    }

    private final ProcessBuilder builder;
    private long timeoutNanos = Long.MAX_VALUE;

    private Command(List<String> words) {
        builder = new ProcessBuilder(words).redirectErrorStream(true);
    }

    public static Command of(String... words) {
        return of(List.of(words));
    }

    public static Command of(List<String> words) {
        return new Command(words);
    }

    /** Returns the path of a tool, such as {@code java} or {@code keytool}, in the JDK that runs the tests. */
    public static String jdkTool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    /** Sets the working directory. */
    public Command in(Path directory) {
        builder.directory(directory.toFile());
        return this;
    }

    public Command env(String name, String value) {
        return env(Map.of(name, value));
    }

    public Command env(Map<String, String> variables) {
        builder.environment().putAll(variables);
        return this;
    }

    /** Removes variables from the environment, which is otherwise inherited. */
    public Command unset(String... names) {
        builder.environment().keySet().removeAll(List.of(names));
        return this;
    }

    /** Limits how long {@link #run} waits. By default, only the test's own timeout does. */
    public Command timeout(Duration timeout) {
        timeoutNanos = timeout.toNanos();
        return this;
    }

    /** Runs the command with empty input. On a timeout or an interrupt, kills it and its descendants, and throws. */
    public Result run() throws IOException, InterruptedException {
        // Reading a pipe would ignore both the timeout and an interrupt.
        Path log = Files.createTempFile("tailrace-command", ".log");
        try {
            Process process = start(log);
            try {
                process.getOutputStream().close();
                boolean ended = process.waitFor(timeoutNanos, TimeUnit.NANOSECONDS);
                String output = new String(Files.readAllBytes(log), UTF_8);
                if (!ended) {
                    throw new AssertionError(String.join(" ", builder.command()) + " timed out: " + output);
                }
                return new Result(process.exitValue(), output);
            } finally {
                if (process.isAlive()) {
                    List<ProcessHandle> descendants = process.descendants().toList();
                    process.destroyForcibly();
                    descendants.forEach(ProcessHandle::destroyForcibly);
                }
            }
        } finally {
            Files.delete(log);
        }
    }

    /** Starts the command in the background, and overwrites the log with its output. The caller must stop it. */
    public Process start(Path log) throws IOException {
        return builder.redirectOutput(log.toFile()).start();
    }

    /** Like {@link #start}, but keeps the output of earlier processes in the log. */
    public Process startAppending(Path log) throws IOException {
        return builder.redirectOutput(Redirect.appendTo(log.toFile())).start();
    }
}
