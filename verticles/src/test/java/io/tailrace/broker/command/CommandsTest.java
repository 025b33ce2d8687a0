// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.parser.Parser;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class CommandsTest {

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(printed, true, UTF_8);

    @ParameterizedTest
    @ValueSource(
            strings = {
                "start -c node.properties -o a=1 -o a=x=y,z -o empty=",
                "start --override a=x=y,z --config node.properties --override empty=",
                "start --config=node.properties --override=a=x=y,z -o=empty=",
                "start -cnode.properties -oa=x=y,z -oempty="
            })
    void readsEachSpellingOfTheConfiguration(String line) {
        Parser.Parsed parsed =
                Parser.withoutAliases(List.of(StartCommand.spec()), List.of()).parse(List.of(line.split(" ")));

        ConfigOptions options = ConfigOptions.of(
                new Invocation(parsed.spec(), parsed.words(), parsed.options(), Map.of(), System.in, out, out));

        assertThat(options).isEqualTo(new ConfigOptions(Path.of("node.properties"), Map.of("a", "x=y,z", "empty", "")));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            start -o                 | -o needs a value
            start -o key             | needs NAME=VALUE, not 'key'
            start -c a -c b          | --config takes one file
            start --overide a=1      | did you mean --override?
            start now                | takes nothing more, not 'now'
            restore list             | takes nothing more, not 'list'
            bench gateway --rate 5   | bench gateway needs a checkout
            help bench features      | bench features needs a checkout
            bench --dir gateway      | there is no folder gateway
            """)
    void namesTheMistake(String line, String expected) {
        assertThat(Commands.run(out, out, line.split(" "))).isEqualTo(2);
        assertThat(printed.toString(UTF_8)).contains(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            -o num.partitions=3                           | 0 | The configuration is valid
            -o num.partitons=3                            | 2 | did you mean num.partitions?
            -o http.browser.port=8090                     | 2 | needs http.authentication
            -o cluster.secret.file=missing                | 2 | cannot be read
            --keys -o cluster.secret.file=missing         | 0 | were not checked
            --keys -o num.partitions=${file:missing:size} | 0 | were not checked
            --keys -o node.id=-1                          | 0 | were not checked
            --keys -o num.partitons=3                     | 2 | did you mean num.partitions?
            --keys -o num.partitions=many                 | 2 | must be a whole number
            """)
    void checksAConfiguration(String options, int code, String expected) {
        assertThat(Commands.run(out, out, ("check-config " + options).split(" ")))
                .as("%s", printed)
                .isEqualTo(code);
        assertThat(printed.toString(UTF_8)).contains(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            num.partitions=1                                                         | true
            http.allowed.origins=https://shop.example.org                            | true
            http.authentication=auto                                                 | false
            user.logins=oauth:billing                                                | false
            listener.name.sasl_plaintext.sasl.oauthbearer.expected.audience=services | false
            """)
    void warnsOfAListenerThatAdmitsNoServiceBecausePagesHaveItsTokens(String setting, boolean isWarned) {
        String command = String.join(
                " -o ",
                "check-config",
                "listeners=SASL_PLAINTEXT://localhost:19092",
                "sasl.enabled.mechanisms=OAUTHBEARER",
                "sasl.oauthbearer.jwks.endpoint.url=https://login.example.org/keys",
                "sasl.oauthbearer.expected.issuer=https://login.example.org/",
                "sasl.oauthbearer.expected.audience=shop",
                "http.authentication=basic",
                setting);

        assertThat(Commands.run(out, out, command.split(" "))).as("%s", printed).isZero();
        assertThat(printed.toString(UTF_8).contains("SASL_PLAINTEXT accepts the tokens of pages"))
                .as("%s", printed)
                .isEqualTo(isWarned);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            start --help       | --override KEY=VALUE
            help stop          | Stops the brokers
            restore -h         | --from PLACE
            bench --help=true  | --against-pid
            """)
    void printsHelp(String line, String expected) {
        assertThat(Commands.run(out, out, line.split(" "))).isZero();
        assertThat(printed.toString(UTF_8)).contains("Usage: tailrace", expected);
    }
}
