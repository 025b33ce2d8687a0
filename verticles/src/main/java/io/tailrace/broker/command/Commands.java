// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.client.cli.BenchCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The picocli root for the node's commands and the bench. */
@Command(
        name = "tailrace",
        description = "A Kafka-compatible event-streaming broker.",
        mixinStandardHelpOptions = true,
        versionProvider = VersionCommand.Provider.class,
        subcommands = {
            StartCommand.class,
            StopCommand.class,
            RestoreCommand.class,
            BenchCommand.class,
            VersionCommand.class,
            WarmUpCommand.class,
            CommandLine.HelpCommand.class
        })
public final class Commands {

    private Commands() {}

    /** Runs a command and returns its exit code. */
    public static int run(String[] args) {
        String[] words = args.length == 0 ? new String[] {"help"} : args;
        return new CommandLine(new Commands())
                .setExecutionExceptionHandler(
                        (failure, command, parsed) -> Failures.handle(failure, command.getCommandName()))
                .execute(words);
    }
}
