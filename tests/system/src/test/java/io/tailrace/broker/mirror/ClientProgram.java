// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static io.tailrace.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Command;
import io.tailrace.support.KafkaCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A program of {@code resources/mirror}. It answers each line of its input with one line. */
final class ClientProgram implements AutoCloseable {
    private static final Path SOURCES =
            Path.of("src", "test", "resources", "mirror").toAbsolutePath();
    private static final Path PYTHON =
            Path.of("target", "foreign-clients", "python").toAbsolutePath();

    private final Process process;
    private final Path errors;

    private ClientProgram(Path errors, List<String> command) throws IOException {
        this.errors = errors;
        this.process =
                new ProcessBuilder(command).redirectError(errors.toFile()).start();
    }

    static ClientProgram streams(Path dir) throws IOException {
        return new ClientProgram(
                dir.resolve("streams.log"),
                KafkaCluster.java(
                        SOURCES.resolve("Counting.java").toString(),
                        dir.resolve("state").toString()));
    }

    /** Installs librdkafka's package for Python first. */
    static ClientProgram librdkafka(Path dir) throws Exception {
        String python = PYTHON.resolve("bin/python").toString();
        if (!Files.exists(PYTHON)) {
            run("python3", "-m", "venv", PYTHON.toString());
        }
        run(python, "-m", "pip", "install", "-q", "confluent-kafka==2.16.2");
        return new ClientProgram(
                dir.resolve("librdkafka.log"),
                List.of(python, SOURCES.resolve("traffic.py").toString()));
    }

    private static void run(String... command) throws Exception {
        Command.of(command).run().assertSuccess();
    }

    String ask(String line) throws IOException {
        process.outputWriter(UTF_8).append(line).append('\n').flush();
        String answer = process.inputReader(UTF_8).readLine();
        assertThat(answer).as(this::errors).isNotNull();
        return answer;
    }

    /** Waits until it has read so many more records. */
    void awaitMore(int records) throws IOException {
        awaitSeen(Integer.parseInt(ask("seen")) + records);
    }

    void awaitSeen(int records) {
        eventually(
                () -> assertThat(Integer.parseInt(ask("seen"))).as(this::errors).isGreaterThanOrEqualTo(records));
    }

    private String errors() {
        try {
            return Files.readString(errors);
        } catch (IOException unreadable) {
            return unreadable.toString();
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
