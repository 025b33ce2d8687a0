// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli;

import io.tailrace.bench.Target;
import io.tailrace.bench.gateway.GatewayBench;
import io.tailrace.cli.parser.CommandSpec;
import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.parser.Option;
import java.util.List;
import java.util.Optional;

/** {@code tailrace bench gateway}: benchmarks one gateway with many WebSocket clients. */
final class GatewayBenchCommand {

    private GatewayBenchCommand() {}

    static CommandSpec spec() {
        return new CommandSpec(
                "bench gateway",
                "",
                "Measures the gateway of a running broker with many WebSockets. idle: connections that do nothing. keyed: records"
                        + " of 512 bytes, each for the one client that subscribed to its key. tokens: the same, with a token for that key."
                        + " starved: a tenth of the clients grants no credit. broadcast: 1 KiB to all, four times a second. filtered: the"
                        + " same, with one filter. reconnect: all connections break at once and resume. silent: no client grants credit"
                        + " for a topic at full rate, alternating with a topic without subscribers. A missing, repeated or reordered"
                        + " record fails the run. Each client takes an open file in this process and one in the broker: see ulimit -n.",
                GatewayBenchCommand::run,
                Option.of("--http", "HOST:PORT", "the gateway (default: localhost:8080)"),
                Option.of(
                        "--self",
                        "HOST:PORT",
                        "the Kafka listener of the same broker (default: " + BenchCommand.DEFAULT_ADDRESS + ")"),
                Option.of("--pid", "PID", "the broker's process, to measure its CPU and memory"),
                Option.of("--only", "NAME", "the scenarios to run, of " + String.join(", ", GatewayBench.names())),
                Option.of("--clients", "N", "the number of WebSockets (default: 10000)"),
                Option.of("--rate", "N", "records a second where each has one reader, or ten (default: 10000)"),
                Option.of("--full-rate", "N", "records a second in the scenario silent (default: 20000)"),
                Option.of(
                        "--linger",
                        "MS",
                        "the producer's linger.ms where each record has one reader (default: 0); 5 separates the gateway's CPU from that of producing"),
                Option.of(
                        "--seconds",
                        "N",
                        "the duration of each scenario, after a quarter of that to warm up (default: 20)"),
                Option.flag(
                        "--compress",
                        "offer permessage-deflate, which the broker accepts with http.compression.enable=true; compare its CPU and bytes, as the clients slow down"),
                Option.flag("--json", "print JSON"));
    }

    private static int run(Invocation call) throws Exception {
        String self = call.value("--self").orElse(BenchCommand.DEFAULT_ADDRESS);
        GatewayBench.Plan plan = new GatewayBench.Plan(
                call.value("--http").orElse("localhost:8080"),
                new Target("Tailrace", self, BenchCommand.numbers(call, "--pid"), Optional.empty()),
                call.has("--only") ? call.items("--only") : List.copyOf(GatewayBench.names()),
                call.number("--clients").orElse(10_000),
                call.decimal("--rate", 10_000),
                call.decimal("--full-rate", 20_000),
                call.number("--linger").orElse(0),
                call.number("--seconds").orElse(20),
                call.has("--compress"),
                call.has("--json"));
        GatewayBench.run(plan, call.out(), call.err());
        return 0;
    }
}
