// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.bench.checkout;

import io.tailrace.bench.Target;
import io.tailrace.bench.gateway.GatewayBench;
import io.tailrace.bench.gateway.peers.PeerBench;
import io.tailrace.bench.gateway.peers.Sizes;
import io.tailrace.bench.local.CoreSplit;
import io.tailrace.bench.servers.LocalServer;
import io.tailrace.cli.bench.BenchCommand;
import io.tailrace.cli.bench.CheckoutCommand;
import io.tailrace.cli.parser.CommandSpec;
import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.parser.MisuseException;
import io.tailrace.cli.parser.Option;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;

/** {@code tailrace bench gateway}: benchmarks a gateway with many WebSocket clients, alone or beside peers. */
public final class GatewayBenchCommand implements CheckoutCommand {

    private static final List<String> RUNNING_OPTIONS =
            List.of("--http", "--self", "--pid", "--full-rate", "--linger", "--compress");

    private static final List<String> PEER_OPTIONS =
            List.of("--rounds", "--warm", "--settle", "--broadcasts", "--option", "--cores", "--dir", "--tls");

    @Override
    public CommandSpec spec() {
        return new CommandSpec(
                "bench gateway",
                "",
                "Measures the gateway of a running broker with many WebSockets. idle: connections that do nothing. keyed: records"
                        + " of 512 bytes, each for the one client that subscribed to its key. tokens: the same, with a token for that key."
                        + " starved: a tenth of the clients grants no credit. broadcast: 1 KiB to all, four times a second. filtered: the"
                        + " same, with one filter. reconnect: all connections break at once and resume. silent: no client grants credit"
                        + " for a topic at full rate, alternating with a topic without subscribers. Only with --only, view: a"
                        + " view of plain JSON with a table for each client; debezium: the same, of records in Debezium's form. A missing, repeated or reordered"
                        + " record fails the run. Each client takes an open file in this process and one in the broker: see ulimit -n."
                        + " With --peer, it instead starts this build and the peers on loopback, and compares them in"
                        + " alternating rounds of " + String.join(", ", PeerBench.defaults())
                        + ", or with --only of handshakes or failover. That needs Linux.",
                GatewayBenchCommand::run,
                Option.of("--http", "HOST:PORT", "the gateway (default: localhost:8080)"),
                Option.of(
                        "--self",
                        "HOST:PORT",
                        "the Kafka listener of the same broker (default: " + BenchCommand.DEFAULT_ADDRESS + ")"),
                Option.of("--pid", "PID", "the broker's process, to measure its CPU and memory"),
                Option.of("--only", "NAME", "the scenarios to run, of " + String.join(", ", GatewayBench.names())),
                Option.of(
                        "--clients",
                        "N",
                        "the number of WebSockets (default: 10000; with --peer, 1000 in handshakes, 6000 in failover, and otherwise 5000 except in idle)"),
                Option.of(
                        "--rate",
                        "N",
                        "records a second where each has one reader, or ten (default: 10000; with --peer, one for each client)"),
                Option.of("--full-rate", "N", "records a second in the scenario silent (default: 20000)"),
                Option.of(
                        "--linger",
                        "MS",
                        "the producer's linger.ms where each record has one reader (default: 0); 5 separates the gateway's CPU from that of producing"),
                Option.of(
                        "--seconds",
                        "N",
                        "the duration of each scenario, after a quarter of that to warm up (default: 20); with --peer, that of a turn (default: 2; 12 in idle)"),
                Option.flag(
                        "--compress",
                        "offer permessage-deflate, which the broker accepts with http.compression.enable=true; compare its CPU and bytes, as the clients slow down"),
                Option.of(
                        "--peer",
                        "[NAME=]SERVER",
                        "compare with this server; may be repeated: a folder with Tailrace, a tailrace.jar, 'tailrace-unsynced',"
                                + " 'centrifugo:PROGRAM', 'nats:PROGRAM' or 'none'"),
                Option.of(
                        "--rounds",
                        "N",
                        "with --peer: the measured rounds (default: 8; 6 of storm and handshakes, 3 of idle and failover)"),
                Option.of(
                        "--warm",
                        "N",
                        "with --peer: the warm-up rounds (default: 12; 2 of storm; 1 of failover; 0 of handshakes; idle has none)"),
                Option.of(
                        "--settle",
                        "N",
                        "with --peer: up to this many further warm-up rounds of broadcast and keyed, until all servers have finished compiling (default: 0)"),
                Option.of("--broadcasts", "N", "with --peer: messages a second in broadcast (default: 8)"),
                Option.of(
                        "-o --option", "KEY=VALUE", "with --peer: a setting for every Tailrace node; may be repeated"),
                Option.of(
                        "--cores",
                        "LIST",
                        "with --peer: the cores of the servers, such as 0,2-3, or 'all' to share them with the load (default: half)"),
                Option.of("--dir", "FOLDER", "with --peer: the parent of the servers' data (default: /var/tmp)"),
                Option.flag("--tls", "with --peer: clients connect with TLS, by a full handshake except in failover"),
                Option.flag("--json", "print JSON"));
    }

    private static int run(Invocation call) throws Exception {
        if (call.has("--peer")) {
            reject(call, RUNNING_OPTIONS, " is for a running broker, and does not go with --peer");
            compare(call);
        } else {
            reject(call, PEER_OPTIONS, " needs --peer; '--peer none' starts only this build");
            measureRunning(call);
        }
        return 0;
    }

    private static void reject(Invocation call, List<String> options, String reason) {
        for (String option : options) {
            if (call.has(option)) {
                throw new MisuseException(option + reason);
            }
        }
    }

    private static void compare(Invocation call) throws Exception {
        try {
            BenchCommand.checkFolder(BenchCommand.dataParent(call));
            PeerBench.Plan plan = new PeerBench.Plan(
                    BenchCommand.peers(call),
                    call.has("--only") ? call.items("--only") : PeerBench.defaults(),
                    new Sizes(
                            call.number("--clients"),
                            call.number("--rounds"),
                            call.number("--warm"),
                            call.number("--settle").orElse(0),
                            decimal(call, "--seconds"),
                            decimal(call, "--rate"),
                            decimal(call, "--broadcasts")),
                    call.pairs("--option"),
                    new LocalServer.Place(
                            BenchCommand.dataParent(call),
                            CoreSplit.of(call.value("--cores").orElse("")),
                            call.has("--tls")),
                    BenchCommand.typed("bench gateway", call),
                    call.has("--json"));
            PeerBench.run(plan, call.out(), call.err());
        } catch (IllegalArgumentException misuse) {
            throw new MisuseException(String.valueOf(misuse.getMessage()));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed.getMessage(), failed);
        }
    }

    private static OptionalDouble decimal(Invocation call, String option) {
        return call.has(option) ? OptionalDouble.of(call.decimal(option, 0)) : OptionalDouble.empty();
    }

    private static void measureRunning(Invocation call) throws Exception {
        String self = call.value("--self").orElse(BenchCommand.DEFAULT_ADDRESS);
        GatewayBench.Plan plan = new GatewayBench.Plan(
                call.value("--http").orElse("localhost:8080"),
                new Target("Tailrace", self, BenchCommand.numbers(call, "--pid"), Optional.empty()),
                call.has("--only") ? call.items("--only") : GatewayBench.defaults(),
                call.number("--clients").orElse(10_000),
                call.decimal("--rate", 10_000),
                call.decimal("--full-rate", 20_000),
                call.number("--linger").orElse(0),
                call.number("--seconds").orElse(20),
                call.has("--compress"),
                call.has("--json"));
        GatewayBench.run(plan, call.out(), call.err());
    }
}
