// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.parser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ParserTest {

    private static final List<Option> COMMON =
            List.of(Option.of("-s --server", "HOST", ""), Option.flag("-h --help", ""));

    private static final Parser PARSER = new Parser(
            List.of(
                    new CommandSpec("topics", "[TOPIC]", "", call -> 0, Option.flag("-a --all", "")),
                    new CommandSpec(
                            "topics create",
                            "TOPIC...",
                            "",
                            call -> 0,
                            Option.of("-p --partitions", "N", "").aliases("--num"),
                            Option.flag("-q --quiet", "")),
                    new CommandSpec("topics delete", "TOPIC...", "", call -> 0)),
            COMMON);

    @Test
    void optionsStandAnywhere() {
        for (String typed : List.of(
                "-s a:1 topics create x -p 2",
                "topics -s a:1 create -p 2 x",
                "topics create --server=a:1 x --partitions=2",
                "topics create x -sa:1 -p2",
                "topics create x -s=a:1 -p 2",
                "topics create x \u2013s a:1 \u2014partitions=2")) {
            Parser.Parsed parsed = PARSER.parse(List.of(typed.split(" ")));
            assertThat(parsed.spec().name()).as(typed).isEqualTo("topics create");
            assertThat(parsed.words()).as(typed).containsExactly("x");
            assertThat(parsed.options())
                    .as(typed)
                    .containsEntry("--server", List.of("a:1"))
                    .containsEntry("--partitions", List.of("2"));
        }
    }

    @Test
    void shortOptionsMayStandTogether() {
        assertThat(PARSER.parse(List.of("topics", "create", "x", "-qp", "2")).options())
                .containsKey("--quiet")
                .containsEntry("--partitions", List.of("2"));
    }

    @Test
    void wordsOfOtherToolsAreUnderstood() {
        Parser.Parsed created = PARSER.parse(List.of("topics", "add", "--topic", "x", "--num", "2"));
        assertThat(created.spec().name()).isEqualTo("topics create");
        assertThat(created.words()).containsExactly("x");
        assertThat(created.options()).containsEntry("--partitions", List.of("2"));
        assertThat(PARSER.parse(List.of("topics", "rm", "x")).spec().name()).isEqualTo("topics delete");
        assertThat(PARSER.parse(List.of("topics", "ls")).words()).isEmpty();
        assertThat(PARSER.parse(List.of("topics", "rm")).words())
                .as("a topic that is called so")
                .containsExactly("rm");
    }

    @Test
    void afterTwoDashesNothingIsAnOption() {
        assertThat(PARSER.parse(List.of("topics", "create", "--", "-p")).words())
                .containsExactly("-p");
    }

    @Test
    void aFileMayHoldWords(@TempDir Path dir) throws IOException {
        Path file = Files.writeString(dir.resolve("words"), "topics # list\n-s \"a b\" 'c'\n");
        assertThat(ArgumentFiles.expand(List.of("x", "@" + file, "@@y", "@nothing")))
                .containsExactly("x", "topics", "-s", "a b", "c", "@y", "@nothing");
    }

    @Test
    void theSubjectIsFoundBehindOptions() {
        assertThat(Parser.words(List.of("-s", "a:1", "topics"), COMMON)).containsExactly("topics");
        assertThat(Parser.words(List.of("--help"), COMMON)).isEmpty();
    }

    @Test
    void misuseIsNamed() {
        refused("there is no option --partitons; did you mean --partitions?", "topics", "create", "x", "--partitons");
        refused("-p needs a value: N", "topics", "create", "x", "-p");
        refused("-p needs a value: N", "topics", "create", "x", "-p", "-q");
        refused("--quiet takes no value", "topics", "create", "x", "--quiet=1");
        refused("needs TOPIC...", "topics", "create");
        refused("did you mean create?", "topics", "crate", "x");
    }

    private static void refused(String why, String... typed) {
        assertThatThrownBy(() -> PARSER.parse(List.of(typed)))
                .isInstanceOf(MisuseException.class)
                .hasMessageContaining(why);
    }
}
