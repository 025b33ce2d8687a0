// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.client.cli.CommandLine;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/** The commands that talk to a cluster, as a process of their own has them. */
public final class ClientCommands {

    private static final String LOGGING = "slf4j.provider";

    private ClientCommands() {}

    /**
     * Does what was typed and ends the process; returns if it is a command that runs a node, or the bench.
     *
     * <p>Halts, as an orderly exit looks for a logger in all jars first: that is half of what a short command costs. Nothing is left to do then.
     */
    public static void run(String... typed) {
        if (List.of(typed).equals(CommandTraining.WORDS)) {
            System.exit(CommandTraining.run());
        }
        StandardOutput output = new StandardOutput();
        OptionalInt code = run(new PrintStream(new BufferedOutputStream(output), false, UTF_8), typed);
        if (code.isPresent()) {
            IOException failure = output.failure();
            if (failure != null) {
                System.err.println("tailrace: not all of the output could be written: " + failure.getMessage());
            }
            Runtime.getRuntime().halt(failure == null ? code.getAsInt() : 1);
        }
    }

    /** They say what is wrong in a sentence of their own: libraries log nothing meanwhile. */
    static OptionalInt run(PrintStream out, String... typed) {
        System.setProperty("slf4j.internal.verbosity", "WARN");
        System.setProperty(LOGGING, "org.slf4j.helpers.NOP_FallbackServiceProvider");
        OptionalInt done = new CommandLine(elsewhere(), VersionCommand::version, System.in, out, System.err).run(typed);
        System.clearProperty(LOGGING);
        return done;
    }

    /** Not read from the other parser, whose classes are most of what a command would cost. */
    private static Map<String, String> elsewhere() {
        Map<String, String> commands = new LinkedHashMap<>();
        commands.put("start", "Starts a broker. It needs no configuration.");
        commands.put("stop", "Stops the brokers of this installation.");
        commands.put("restore", "Restores a cluster or a topic from the backup.");
        commands.put("bench", "Measures a broker, or compares two.");
        commands.put("warm-up", ""); // the launcher's
        return commands;
    }
}
