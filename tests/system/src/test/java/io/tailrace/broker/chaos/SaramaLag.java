// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Sarama reads the lag of {@link RollingLoad}'s group every second, as an autoscaler does. Runs only with {@code --sarama true}, and needs Go. */
final class SaramaLag implements AutoCloseable {

    private static final boolean IS_WANTED = Boolean.getBoolean("tailrace.chaos.sarama");

    private final Path output;
    private final Optional<Process> process;

    SaramaLag(Path dir, String address, String topic) throws IOException {
        output = dir.resolve("lags");
        process =
                IS_WANTED ? Optional.of(start(dir.resolve("sarama-lag").toString(), address, topic)) : Optional.empty();
    }

    private Process start(String program, String address, String topic) throws IOException {
        Shell.run("go", "build", "-C", "src/test/resources/foreign-clients/go", "-o", program, "./sarama-lag");
        return Command.of(program, address, RollingLoad.GROUP, topic).start(output);
    }

    void assertNoErrors() throws IOException {
        if (process.isPresent()) {
            List<String> lines = Files.readAllLines(output);
            List<String> errors =
                    lines.stream().filter(it -> !it.startsWith("lag ")).toList();
            System.out.println("scaling: Sarama read the lag " + lines.size() + " times, " + errors.size() + " errors");
            assertThat(lines).isNotEmpty();
            assertThat(errors).isEmpty();
        }
    }

    @Override
    public void close() {
        process.ifPresent(Process::destroy);
    }
}
