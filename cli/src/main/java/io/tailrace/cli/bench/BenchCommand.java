// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cli.bench;

import io.tailrace.bench.Bench;
import io.tailrace.bench.BenchPage;
import io.tailrace.bench.Report;
import io.tailrace.bench.Suite;
import io.tailrace.bench.Target;
import io.tailrace.bench.local.CoreSplit;
import io.tailrace.bench.local.OwnBrokers;
import io.tailrace.bench.local.SlowDisk;
import io.tailrace.cli.parser.CommandSpec;
import io.tailrace.cli.parser.Invocation;
import io.tailrace.cli.parser.MisuseException;
import io.tailrace.cli.parser.Option;
import io.tailrace.cli.parser.Parser;
import io.tailrace.cli.shared.Failures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.stream.Stream;

/** {@code tailrace bench}: runs the same load on several brokers in turn, and reports medians and ratios. */
public final class BenchCommand {

    public static final String DEFAULT_ADDRESS = "localhost:9092";

    private static final List<String> CHECKOUT_COMMANDS = List.of("features", "gateway");

    /** The options that are valid only when the benchmark starts the brokers itself. */
    private static final List<String> OWN_OPTIONS =
            List.of("--peer", "--nodes", "--delay", "--disk", "--tls", "--option", "--logs");

    private static final String DESCRIPTION =
            "Compares this Tailrace with Apache Kafka or other builds on this machine, or measures running brokers."
                    + " Without --self and --against, it measures the broker at " + DEFAULT_ADDRESS
                    + ". If there is none, or with --peer, it starts all brokers on free ports, empty disks and"
                    + " cores of their own, and removes them at the end. The brokers take turns in each round, so"
                    + " that background noise affects all of them. With a pid, it also measures the CPU, memory"
                    + " and open files of that process. A checkout of the repository also has 'bench features' and"
                    + " 'bench gateway'.";

    private final Invocation call;

    private BenchCommand(Invocation call) {
        this.call = call;
    }

    /**
     * Returns the definitions of the command {@code bench} and, in a checkout, of its subcommands.
     *
     * @throws MisuseException if the command line names a subcommand that this installation lacks
     */
    public static List<CommandSpec> specs(List<String> typed) throws IOException {
        CommandSpec plain = spec();
        List<CommandSpec> others = CheckoutCommand.load();
        for (String word : Parser.words(typed, plain.options())) {
            if (others.isEmpty() && CHECKOUT_COMMANDS.contains(word)) {
                throw new MisuseException(
                        "bench " + word + " needs a checkout of Tailrace's repository; run its bin/tailrace instead");
            }
        }
        return Stream.concat(Stream.of(plain), others.stream()).toList();
    }

    private static CommandSpec spec() {
        return new CommandSpec(
                "bench",
                "",
                DESCRIPTION,
                call -> new BenchCommand(call).run(),
                Option.of(
                        "--peer",
                        "[NAME=]BUILD",
                        "start this build too; may be repeated: 'kafka' (the default), 'kafka-durable[:FOLDER]' (a Kafka that"
                                + " syncs each append and uses TLS between nodes), 'tailrace-unsynced' (this build doing neither),"
                                + " a folder with Tailrace or Apache Kafka, a"
                                + " tailrace.jar with its libraries beside it, a class path, or 'none'"),
                Option.of("--nodes", "N", "the nodes of each started build: 1 (the default) or 3"),
                Option.of(
                        "--delay",
                        "MS",
                        "add this round-trip time between nodes; with a list such as 20,0, each build runs with each"),
                Option.of(
                        "--disk",
                        "LIMITS",
                        "give each started node a slow disk in memory: 'cloud', or what differs from its"
                                + " mb=125,iops=3000,ms=1,gb=4; may be repeated for each node. Needs Linux and root"),
                Option.flag("--tls", "clients connect to the started brokers with TLS"),
                Option.of("-o --option", "KEY=VALUE", "a setting for every started Tailrace node; may be repeated"),
                Option.of("--logs", "FOLDER", "copy the logs of the started nodes to this folder at the end"),
                Option.of(
                        "--cores",
                        "LIST",
                        "the cores of the started brokers, such as 0,2-3, or 'all' to share them with the load (default: half)"),
                Option.of("--dir", "FOLDER", "the parent of the started brokers' data (default: /var/tmp)"),
                Option.of(
                        "--self",
                        "HOST:PORT",
                        "a running broker; for the workloads 'replicated', all addresses of a cluster, with commas"),
                Option.of("--against", "HOST:PORT", "the broker to compare with; without it, only --self is measured"),
                Option.of(
                        "--pid",
                        "PID",
                        "the process of --self; for a cluster all of them, in the order of the addresses"),
                Option.of("--against-pid", "PID", "the same for --against"),
                Option.of(
                        "--start",
                        "COMMAND",
                        "a shell command that starts --self in the background and prints its pid last, on empty"
                                + " storage unless the variable KEEP is 1; for the workloads 'start', 'killed' and 'restart'"),
                Option.of("--against-start", "COMMAND", "the same for --against"),
                Option.of(
                        "--only",
                        "NAME",
                        "the workloads to run, of " + String.join(", ", Suite.names())
                                + " (default: " + String.join(", ", Suite.forOwnBrokers())
                                + "; on running brokers, all that are not paired, except cold and sends)"),
                Option.of(
                        "--rounds",
                        "N",
                        "the measured rounds of each workload (default: 40 of paired workloads, 12 of flood, 6 of bytes, 3 of others)"),
                Option.of(
                        "--warm",
                        "N",
                        "the warm-up rounds of each paired workload (default: 30; 6 of flood, 2 of bytes). Before other workloads"
                                + " they end when one costs as much as the last (default: at most 5; 1 on running brokers)"),
                Option.of(
                        "--settle",
                        "N",
                        "up to this many further warm-up rounds of each paired workload, until all brokers have finished compiling (default: 0)"),
                Option.of(
                        "--disturbed",
                        "PERCENT",
                        "discard a round in which other processes used more CPU (default: 5; 100 for paired workloads"
                                + " and on running brokers)"),
                Option.of("--scale", "X", "multiplies record counts and seconds (default: 1)"),
                Option.flag("--json", "print JSON, with every sample"),
                Option.of(
                        "--report",
                        "FILE",
                        "also write the page of figures to this file, as Markdown, after each workload"));
    }

    private int run() throws Exception {
        try {
            call.value("--dir").map(Path::of).ifPresent(BenchCommand::checkFolder);
            call.value("--logs").map(Path::of).ifPresent(BenchCommand::checkFolder);
            call.value("--report")
                    .map(it -> Path.of(it).toAbsolutePath().getParent())
                    .ifPresent(BenchCommand::checkFolder);
            if (!isAboutRunningBroker() && (isAboutOwnBrokers() || !runsHere())) {
                compareOwn();
            } else {
                measureRunning();
            }
        } catch (IllegalArgumentException misuse) {
            throw new MisuseException(String.valueOf(misuse.getMessage()));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed.getMessage(), failed);
        }
        return 0;
    }

    public static void checkFolder(Path folder) {
        if (!Files.isDirectory(folder)) {
            throw new IllegalArgumentException("there is no folder " + folder);
        }
    }

    private boolean isAboutRunningBroker() {
        return Stream.of("--self", "--against", "--pid", "--against-pid", "--start", "--against-start")
                .anyMatch(call::has);
    }

    private boolean isAboutOwnBrokers() {
        return OWN_OPTIONS.stream().anyMatch(call::has) || call.has("--dir") || !cores().isEmpty();
    }

    private String cores() {
        return call.value("--cores").orElse("");
    }

    /** Returns true if a broker listens on the default address. */
    private boolean runsHere() {
        String[] address = DEFAULT_ADDRESS.split(":");
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address[0], Integer.parseInt(address[1])), 1_000);
        } catch (IOException none) {
            return false;
        }
        call.err()
                .println("measures the broker at " + DEFAULT_ADDRESS + "; with --peer " + OwnBrokers.KAFKA
                        + " this starts two brokers of its own");
        return true;
    }

    private void compareOwn() throws Exception {
        Bench.Plan plan = plan(Suite.forOwnBrokers(), true);
        OwnBrokers.Choice choice = new OwnBrokers.Choice(
                peers(call),
                call.number("--nodes").orElse(1),
                numbers(call, "--delay"),
                call.all("--disk").stream().map(SlowDisk::parse).toList(),
                call.has("--tls"),
                call.pairs("--option"),
                CoreSplit.of(cores()),
                dataParent(call),
                call.value("--logs").map(Path::of));
        try (OwnBrokers brokers = OwnBrokers.prepare(choice, plan, call.err())) {
            Bench.Result result = run(brokers.startable(), brokers, plan, brokers.facts());
            call.out()
                    .println(
                            call.has("--json")
                                    ? Report.json(result.comparison())
                                            .put("facts", brokers.facts())
                                            .encodePrettily()
                                    : page(result, brokers.facts()));
        }
    }

    public static Path dataParent(Invocation call) {
        return Path.of(call.value("--dir")
                .orElse(Files.isDirectory(Path.of("/var/tmp")) ? "/var/tmp" : System.getProperty("java.io.tmpdir")));
    }

    public static List<String> peers(Invocation call) {
        return call.has("--peer")
                ? call.all("--peer").stream().filter(it -> !it.equals("none")).toList()
                : List.of(OwnBrokers.KAFKA);
    }

    private void measureRunning() throws Exception {
        for (String option : OWN_OPTIONS) {
            if (call.has(option)) {
                throw new IllegalArgumentException(
                        option + " is for brokers that the bench starts, without --self and --against");
            }
        }
        List<Target> targets = new ArrayList<>();
        targets.add(new Target(
                "Tailrace",
                call.value("--self").orElse(DEFAULT_ADDRESS),
                numbers(call, "--pid"),
                call.value("--start")));
        call.value("--against")
                .ifPresent(address -> targets.add(
                        new Target(address, address, numbers(call, "--against-pid"), call.value("--against-start"))));
        Bench.Plan plan = plan(Suite.forRunningBrokers(), false);
        Bench.Result result = run(targets, () -> targets, plan, Map.of());
        if (call.has("--json")) {
            call.out().println(Report.json(result.comparison()).encodePrettily());
        } else {
            Report.table(result.comparison(), call.out());
        }
    }

    public static List<Long> numbers(Invocation call, String option) {
        return call.items(option).stream()
                .map(it -> Invocation.number(option, it))
                .toList();
    }

    private Bench.Plan plan(List<String> workloads, boolean ownBrokers) {
        return new Bench.Plan(
                call.has("--only") ? call.items("--only") : workloads,
                call.number("--rounds"),
                call.number("--warm"),
                call.number("--settle").orElse(0),
                call.has("--disturbed")
                        ? OptionalDouble.of(call.decimal("--disturbed", 0) / 100)
                        : OptionalDouble.empty(),
                call.decimal("--scale", 1),
                ownBrokers);
    }

    /** Runs the bench. With {@code --report}, it rewrites that file after each workload. */
    private Bench.Result run(List<Target> targets, Bench.Running running, Bench.Plan plan, Map<String, String> machine)
            throws Exception {
        Path file = call.value("--report").map(Path::of).orElse(null);
        Bench.ResultListener listener = soFar -> {
            if (file != null) {
                Files.writeString(file, page(soFar, machine));
            }
        };
        return Bench.run(targets, running, plan, listener, call.err(), Failures.isTerminal());
    }

    private String page(Bench.Result result, Map<String, String> machine) {
        Map<String, String> facts = new LinkedHashMap<>();
        facts.put("date", LocalDate.now().toString());
        facts.putAll(machine);
        facts.put("rounds", result.rounds());
        return BenchPage.markdown(result.comparison(), typed("bench", call), facts);
    }

    public static String typed(String command, Invocation call) {
        StringBuilder line = new StringBuilder("bin/tailrace " + command);
        call.options()
                .forEach((name, values) -> values.forEach(
                        value -> line.append(' ').append(value.equals(name) ? name : name + " " + quoted(value))));
        return line.toString();
    }

    private static String quoted(String word) {
        return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
