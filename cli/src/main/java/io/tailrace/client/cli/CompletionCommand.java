// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import io.tailrace.client.cli.words.Completion;
import io.tailrace.client.cli.words.TypedCommand;
import io.tailrace.client.cli.words.Verb;
import java.util.List;

/** {@code tailrace completion}: prints a shell completion script. */
final class CompletionCommand {

    private CompletionCommand() {}

    static List<Verb> verbs() {
        return List.of(new Verb(
                "completion",
                "SHELL",
                "Prints a completion script for bash, zsh or fish. Example: source <(tailrace completion bash)",
                CompletionCommand::print));
    }

    private static int print(TypedCommand call) {
        call.out().print(Completion.script(call.word(0), CommandLine.all(), Server.OPTIONS));
        return 0;
    }
}
