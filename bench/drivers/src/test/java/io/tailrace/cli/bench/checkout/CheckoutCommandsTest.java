// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.bench.checkout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cli.bench.BenchCommand;
import io.tailrace.cli.parser.CommandSpec;
import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.parser.MisuseException;
import io.tailrace.cli.parser.Parser;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CheckoutCommandsTest {

    @Test
    void theBenchFindsEachCommand() throws IOException {
        assertThat(BenchCommand.specs(List.of("bench", "features")))
                .extracting(CommandSpec::name)
                .containsExactly("bench", "bench gateway", "bench features");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            bench gateway --pid abc  | --pid needs a number, not 'abc'
            bench gateway --rate x   | --rate needs a number, not 'x'
            bench gateway --rounds 2 | --rounds needs --peer
            bench gateway --peer nats:nats-server  | names no executable file
            bench gateway --peer centrifugo        | names no executable file
            bench gateway --peer none --pid 1      | --pid is for a running broker
            bench gateway --peer none --only quiet | no workload 'quiet' with --peer
            bench gateway --peer none --clients 0  | --clients and --rounds must be above 0
            """)
    void namesTheMistake(String line, String expected) throws IOException {
        List<String> typed = List.of(line.split(" "));
        Parser.Parsed parsed =
                Parser.withoutAliases(BenchCommand.specs(typed), List.of()).parse(typed);
        Invocation call = new Invocation(
                parsed.spec(), parsed.words(), parsed.options(), Map.of(), System.in, System.out, System.err);

        assertThatThrownBy(() -> parsed.spec().work().run(call))
                .isInstanceOf(MisuseException.class)
                .hasMessageContaining(expected);
    }
}
