// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.bench.checkout;

import io.tailrace.bench.features.FeatureBench;
import io.tailrace.bench.local.CoreSplit;
import io.tailrace.bench.local.TailraceNode;
import io.tailrace.bench.servers.LocalServer;
import io.tailrace.cli.bench.BenchCommand;
import io.tailrace.cli.bench.CheckoutCommand;
import io.tailrace.cli.parser.CommandSpec;
import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.parser.MisuseException;
import io.tailrace.cli.parser.Option;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.ThreadLocalRandom;

/** {@code tailrace bench features}: times each feature through each of its interfaces, beside a baseline. */
public final class FeatureBenchCommand implements CheckoutCommand {

    @Override
    public CommandSpec spec() {
        return new CommandSpec(
                "bench features",
                "",
                "Times each feature through each of its interfaces, beside a baseline. It starts its own nodes, runs"
                        + " each row with a small and a tenfold input, and prints the slowest rows first. A wrong"
                        + " result fails the run. It needs Linux and a JDK; some rows also need GNU time, kcat,"
                        + " Python, Node.js or PostgreSQL.",
                FeatureBenchCommand::run,
                Option.of(
                        "--only",
                        "NAME",
                        "the rows to run, such as consume.http; all of a feature, such as consume; or all of an"
                                + " interface: kafka, http, page, java, command or console"),
                Option.of("--scale", "X", "multiplies the sizes of the inputs (default: 1); 0 only checks each row"),
                Option.of("--rounds", "N", "how often each input is measured (default: 3); the report has the medians"),
                Option.of("--seed", "N", "the seed of the inputs (default: a new one)"),
                Option.of("--build", "BUILD", "measure this build instead: a folder with Tailrace, or a tailrace.jar"),
                Option.of("--dir", "FOLDER", "the parent of the nodes' data and the inputs (default: /var/tmp)"));
    }

    private static int run(Invocation call) throws Exception {
        try {
            BenchCommand.checkFolder(BenchCommand.dataParent(call));
            FeatureBench.Plan plan = new FeatureBench.Plan(
                    call.has("--build")
                            ? TailraceNode.find(call.value("--build").orElseThrow(), call.err())
                            : TailraceNode.ours(),
                    call.items("--only"),
                    call.decimal("--scale", 1),
                    call.number("--rounds").orElse(3),
                    call.number("--seed")
                            .orElseGet(() -> ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE)),
                    new LocalServer.Place(BenchCommand.dataParent(call), CoreSplit.of("all"), false));
            return FeatureBench.run(plan, call.out(), call.err()) ? 0 : 1;
        } catch (IllegalArgumentException misuse) {
            throw new MisuseException(String.valueOf(misuse.getMessage()));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed.getMessage(), failed);
        }
    }
}
