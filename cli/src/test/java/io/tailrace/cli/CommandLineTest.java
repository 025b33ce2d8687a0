// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class CommandLineTest {

    static Stream<String> commands() {
        return CommandLine.all().stream()
                .map(spec -> spec.name().split(" ", 2)[0])
                .distinct();
    }

    @ParameterizedTest
    @MethodSource("commands")
    void eachCommandHasHelp(String command) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        CommandLine line = new CommandLine(Map.of(), () -> "", Map.of(), InputStream.nullInputStream(), out, out);

        assertThat(line.run("help", command)).hasValue(0);
        assertThat(printed.toString(UTF_8)).contains("Usage: tailrace " + command);
    }
}
