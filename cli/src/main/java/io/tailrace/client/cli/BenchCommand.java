// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import io.tailrace.client.bench.Bench;
import io.tailrace.client.bench.BenchPage;
import io.tailrace.client.bench.Report;
import io.tailrace.client.bench.Suite;
import io.tailrace.client.bench.Target;
import io.tailrace.client.bench.local.CoreSplit;
import io.tailrace.client.bench.local.OwnBrokers;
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
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tailrace bench}: runs the same load alternately on two brokers, and reports medians and ratios. */
@Command(
        name = "bench",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        subcommands = GatewayBenchCommand.class,
        description = {
            "Compares this Tailrace with Apache Kafka on this machine, or measures brokers that run already.",
            "",
            "Without --self and --against it measures the broker at " + BenchCommand.DEFAULT_ADDRESS
                    + ". If there is none, or with --peer, it starts"
                    + " both, on free ports and empty disks, and removes them at the end.",
            "Brokers and load run on separate cores. Brokers run in the order A B B A, so that background noise affects"
                    + " both.",
            "Where a pid is known, CPU seconds, memory and open files of that process are measured too."
        })
public final class BenchCommand implements Callable<Integer> {

    static final String DEFAULT_ADDRESS = "localhost:9092";
    private static final String KAFKA = "kafka";

    /** A broker that is already running gets one warm-up round, and no round is discarded. */
    private static final int WARM_UPS_IF_RUNNING = 1;

    private static final int WARM_UPS = 5;
    private static final int MAX_OTHER_CPU_PERCENT = 5;

    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--peer",
            paramLabel = "JAR",
            description = "start both brokers, though one runs here: '" + KAFKA
                    + "', or the tailrace.jar of another build, with its libraries beside it. A class path will do too")
    private @Nullable String peer;

    @Option(
            names = "--cores",
            defaultValue = "",
            paramLabel = "LIST",
            description =
                    "cores of the brokers that are started, as 0,2-3; the load gets the others. 'all': they share all"
                            + " (default: half of them)")
    private String cores = "";

    @Option(
            names = "--dir",
            paramLabel = "FOLDER",
            description = "where the brokers that are started have their data (default: /var/tmp)")
    private @Nullable Path dir;

    @Option(
            names = "--self",
            paramLabel = "HOST:PORT",
            description = "a broker that runs already (default: " + DEFAULT_ADDRESS + ", if there is one); a cluster's"
                    + " addresses, with commas, for the workloads 'replicated'")
    private @Nullable String self;

    @Option(
            names = "--against",
            paramLabel = "HOST:PORT",
            description = "the broker to compare with; without it only --self is measured")
    private @Nullable String against;

    @Option(
            names = "--pid",
            split = ",",
            paramLabel = "PID",
            description = "process of --self; of a cluster all of them, in the order of the addresses")
    private List<Long> pids = List.of();

    @Option(names = "--against-pid", split = ",", paramLabel = "PID", description = "the same for --against")
    private List<Long> againstPids = List.of();

    @Option(
            names = "--start",
            paramLabel = "COMMAND",
            description = "shell command that starts --self in the background and prints its pid last, on empty storage"
                    + " unless the environment variable KEEP is 1; for the workloads 'start', 'killed' and"
                    + " 'restart'")
    private @Nullable String startCommand;

    @Option(names = "--against-start", paramLabel = "COMMAND", description = "the same for --against")
    private @Nullable String againstStartCommand;

    @Option(
            names = "--only",
            split = ",",
            paramLabel = "NAME",
            description = "workloads to run, of ${COMPLETION-CANDIDATES} (default: those of the page of figures; all on"
                    + " brokers that run already)",
            completionCandidates = Names.class)
    private List<String> only = List.of();

    @Option(
            names = "--rounds",
            defaultValue = "3",
            paramLabel = "N",
            description = "runs of each workload on each broker (${DEFAULT-VALUE})")
    private int rounds = 3;

    @Option(
            names = "--warm",
            paramLabel = "N",
            description = "rounds to warm up, until one costs as much as the last, but at most so many (default: "
                    + WARM_UPS + "; " + WARM_UPS_IF_RUNNING + " on brokers that run already)")
    private @Nullable Integer warmUps;

    @Option(
            names = "--disturbed",
            paramLabel = "PERCENT",
            description = "a round does not count if others used more of the machine's CPU meanwhile (default: "
                    + MAX_OTHER_CPU_PERCENT + "; 100 on brokers that run already)")
    private @Nullable Double disturbed;

    @Option(
            names = "--scale",
            defaultValue = "1",
            paramLabel = "X",
            description = "multiplies record counts and seconds (${DEFAULT-VALUE})")
    private double scale = 1;

    @Option(names = "--json", description = "print JSON, with every sample")
    private boolean json;

    @Option(
            names = "--report",
            paramLabel = "FILE",
            description = "write the page of figures there too, as Markdown, after each workload")
    private @Nullable Path report;

    static final class Names extends ArrayList<String> {
        Names() {
            super(Suite.names());
        }
    }

    @Override
    public Integer call() throws Exception {
        try {
            checkFolder(dir);
            checkFolder(report == null ? null : report.toAbsolutePath().getParent());
            if (self == null && against == null && !isAboutRunningBroker() && (isAboutOwnBrokers() || !runsHere())) {
                compareOwn();
            } else {
                measureRunning();
            }
        } catch (IllegalArgumentException misuse) {
            throw new ParameterException(commandLine(), String.valueOf(misuse.getMessage()), misuse);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed.getMessage(), failed);
        }
        return 0;
    }

    private static void checkFolder(@Nullable Path folder) {
        if (folder != null && !Files.isDirectory(folder)) {
            throw new IllegalArgumentException("there is no folder " + folder);
        }
    }

    private boolean isAboutRunningBroker() {
        return !pids.isEmpty() || !againstPids.isEmpty() || startCommand != null || againstStartCommand != null;
    }

    private boolean isAboutOwnBrokers() {
        return peer != null || dir != null || !cores.isEmpty();
    }

    /** Returns true if a broker listens on the default address. */
    private static boolean runsHere() {
        String[] address = DEFAULT_ADDRESS.split(":");
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address[0], Integer.parseInt(address[1])), 1_000);
        } catch (IOException none) {
            return false;
        }
        System.err.println("measures the broker at " + BenchCommand.DEFAULT_ADDRESS + "; with --peer " + KAFKA
                + " this starts two brokers of its own");
        return true;
    }

    private void compareOwn() throws Exception {
        Path parent = dir != null
                ? dir
                : Path.of(Files.isDirectory(Path.of("/var/tmp")) ? "/var/tmp" : System.getProperty("java.io.tmpdir"));
        Bench.Plan plan = plan(Suite.page(), WARM_UPS, MAX_OTHER_CPU_PERCENT);
        OwnBrokers.Choice choice = new OwnBrokers.Choice(KAFKA.equals(peer) ? null : peer, CoreSplit.of(cores), parent);
        try (OwnBrokers brokers = OwnBrokers.prepare(choice, System.err)) {
            Bench.Result result = run(brokers.startable(), brokers, plan, brokers.facts());
            System.out.println(
                    json ? Report.json(result.comparison()).encodePrettily() : page(result, brokers.facts()));
        }
    }

    private void measureRunning() throws Exception {
        if (peer != null) {
            throw new IllegalArgumentException(
                    "--peer is for brokers that the bench starts, without --self and --against");
        }
        List<Target> targets = new ArrayList<>();
        String ours = self == null ? DEFAULT_ADDRESS : self;
        targets.add(new Target("Tailrace", ours, pids, Optional.ofNullable(startCommand)));
        if (against != null) {
            targets.add(new Target(against, against, againstPids, Optional.ofNullable(againstStartCommand)));
        }
        Bench.Plan plan = plan(List.copyOf(Suite.names()), WARM_UPS_IF_RUNNING, 100);
        Bench.Result result = run(targets, () -> targets, plan, Map.of());
        if (json) {
            System.out.println(Report.json(result.comparison()).encodePrettily());
        } else {
            Report.table(result.comparison(), System.out);
        }
    }

    private Bench.Plan plan(List<String> workloads, int usualWarmUps, double usuallyDisturbed) {
        return new Bench.Plan(
                only.isEmpty() ? workloads : only,
                rounds,
                warmUps == null ? usualWarmUps : warmUps,
                (disturbed == null ? usuallyDisturbed : disturbed) / 100,
                scale);
    }

    /** Runs the bench. With {@code --report}, it rewrites that file after each workload. */
    private Bench.Result run(List<Target> targets, Bench.Running running, Bench.Plan plan, Map<String, String> machine)
            throws Exception {
        Path file = report;
        Bench.Follower follower = soFar -> {
            if (file != null) {
                Files.writeString(file, page(soFar, machine));
            }
        };
        return Bench.run(targets, running, plan, follower, System.err, Help.Ansi.AUTO.enabled());
    }

    private String page(Bench.Result result, Map<String, String> machine) {
        Map<String, String> facts = new LinkedHashMap<>();
        facts.put("command", "`bin/tailrace " + String.join(" ", typed()) + "`");
        facts.put("date", LocalDate.now().toString());
        facts.putAll(machine);
        facts.put("rounds", result.rounds());
        return BenchPage.markdown(result.comparison(), facts);
    }

    private List<String> typed() {
        CommandLine command = commandLine();
        while (command.getParent() != null) {
            command = command.getParent();
        }
        return command.getParseResult().originalArgs();
    }

    private CommandLine commandLine() {
        if (spec == null) {
            throw new IllegalStateException("picocli has not filled this in");
        }
        return spec.commandLine();
    }
}
