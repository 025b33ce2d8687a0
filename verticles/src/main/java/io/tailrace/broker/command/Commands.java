// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static io.tailrace.cli.shared.Failures.FAILED;
import static io.tailrace.cli.shared.Failures.MISUSED;
import static io.tailrace.cli.shared.Failures.messageOf;

import io.tailrace.broker.config.ConfigException;
import io.tailrace.broker.kafkatools.RunningBrokers;
import io.tailrace.cli.bench.BenchCommand;
import io.tailrace.cli.parser.ArgumentFiles;
import io.tailrace.cli.parser.CommandSpec;
import io.tailrace.cli.parser.Help;
import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.parser.MisuseException;
import io.tailrace.cli.parser.Option;
import io.tailrace.cli.parser.Parser;
import io.tailrace.cli.shared.Failures;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.KafkaException;
import org.slf4j.LoggerFactory;

/** Runs the node's commands and the bench. Unlike {@link ClientCommands}, they log, and take no options for a connection. */
public final class Commands {

    private static final List<Option> COMMON =
            List.of(Option.flag("-h --help", "show this"), Option.flag("-V --version", "show the version"));

    private Commands() {}

    /** Creates the verbs on demand, so that a start does not load the classes of the others. */
    private static List<CommandSpec> specs(String subject, List<String> typed) throws IOException {
        return switch (subject) {
            case "start" -> List.of(StartCommand.spec());
            case "stop" ->
                List.of(new CommandSpec(
                        "stop",
                        "",
                        "Stops the brokers of this installation, and waits until they have ended.",
                        call -> RunningBrokers.stop(RunningBrokers.home())));
            case "check-config" -> List.of(CheckConfigCommand.spec());
            case "restore" -> List.of(RestoreCommand.spec());
            case "recover" -> List.of(RecoverCommand.spec());
            case "set-aside" -> SetAsideCommand.specs();
            case "tiering" -> List.of(StoreListCommand.spec());
            case "bench" -> BenchCommand.specs(typed);
            case "warm-up" ->
                List.of(new CommandSpec(
                        "warm-up",
                        "",
                        "Serves for a moment, so that the JVM can record what a start needs.",
                        call -> WarmUpCommand.run()));
            default -> throw new MisuseException("there is no command " + subject);
        };
    }

    /** Runs a command and returns its exit code: 0 for success, 1 for a failure, 2 for invalid usage or configuration. */
    public static int run(PrintStream out, PrintStream err, String... typed) {
        String subject = "";
        try {
            List<String> all = new ArrayList<>(ArgumentFiles.expand(List.of(typed)));
            if (all.getFirst().equals("help")) {
                all.removeFirst();
                all.add("--help");
            }
            subject = Parser.words(all, COMMON).getFirst();
            List<CommandSpec> specs = specs(subject, all);
            Parser.Parsed parsed = Parser.withoutAliases(specs, COMMON).parse(all);
            if (Help.printIfAsked(parsed, specs, COMMON, ClientCommands::version, out)) {
                return 0;
            }
            return parsed.spec()
                    .work()
                    .run(new Invocation(
                            parsed.spec(), parsed.words(), parsed.options(), System.getenv(), System.in, out, err));
        } catch (Exception failure) {
            out.flush();
            return report(failure, subject, err);
        }
    }

    /** Prints one line if the operator can fix the failure, and logs a stack trace otherwise. Returns the exit code. */
    private static int report(Exception failure, String subject, PrintStream err) {
        if (failure instanceof MisuseException) {
            err.println(Failures.errorLine(failure.getMessage() + " (see tailrace help " + subject + ")"));
            return MISUSED;
        }
        if (failure instanceof ConfigException || failure instanceof RefusedException) {
            err.println(Failures.errorLine(messageOf(failure)));
            return failure instanceof ConfigException ? MISUSED : FAILED;
        }
        if (failure.getCause() instanceof IOException cause) {
            err.println(Failures.errorLine(messageOf(cause)));
        } else if (failure instanceof KafkaException) {
            err.println(Failures.errorLine(messageOf(failure)));
        } else {
            LoggerFactory.getLogger(Commands.class).error("{} failed", subject, failure);
        }
        return FAILED;
    }
}
