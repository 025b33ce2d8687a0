// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import io.tailrace.bench.Bench;
import io.tailrace.bench.Cleanup;
import io.tailrace.bench.Clients;
import io.tailrace.bench.StartedBroker;
import io.tailrace.bench.Target;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs the brokers to compare, this build of Tailrace and the other selected builds, on free ports and with empty
 * directories. They start when the first workload needs them. When this object is closed or the process exits, they are
 * stopped and their files are deleted.
 */
public final class OwnBrokers implements Bench.Running, AutoCloseable {

    /** The value of {@code --peer} that selects the Apache Kafka release which Maven downloads. */
    public static final String KAFKA = "kafka";

    /** The value of {@code --peer} for a Kafka that syncs each append, and uses TLS between nodes. */
    static final String DURABLE_KAFKA = "kafka-durable";

    /** The value of {@code --peer} for this build with Kafka's promise: no sync, and no TLS between nodes. */
    static final String UNSYNCED_TAILRACE = "tailrace-unsynced";

    static final String RETENTION_INTERVAL = "log.retention.check.interval.ms";

    /**
     * The brokers to start.
     *
     * @param peers the builds to compare with, each as {@code LOCATION} or {@code NAME=LOCATION}; see
     *     {@link Build#find}
     * @param nodes the number of nodes in each cluster
     * @param delaysMs round-trip times between nodes. Each build runs as one cluster for each of them
     * @param disks the simulated disk of each node in a cluster; the last entry also applies to all further nodes.
     *     Empty to use the real disk
     * @param tls true if clients use TLS
     * @param options further settings for all builds of Tailrace
     * @param parent the folder for the data of all nodes
     * @param logs the folder that receives the nodes' logs at the end
     */
    public record Choice(
            List<String> peers,
            int nodes,
            List<Long> delaysMs,
            List<SlowDisk> disks,
            boolean tls,
            Map<String, String> options,
            CoreSplit cores,
            Path parent,
            Optional<Path> logs) {

        public Choice {
            if (nodes != 1 && nodes != 3) {
                throw new IllegalArgumentException("--nodes must be 1 or 3, not " + nodes);
            }
            if (!delaysMs.isEmpty() && nodes == 1) {
                throw new IllegalArgumentException("--delay is between nodes, so it needs --nodes 3");
            }
            if (delaysMs.stream().anyMatch(delay -> delay < 0 || delay > 1000)) {
                throw new IllegalArgumentException("--delay must be between 0 and 1000 ms");
            }
            if (disks.size() > nodes) {
                throw new IllegalArgumentException("--disk is given more often than there are nodes");
            }
        }

        private SlowDisk disk(int id) {
            return disks.get(Math.min(id, disks.size()) - 1);
        }
    }

    /** One node of a cluster under test. {@code target} describes this node alone, with its start command. */
    private record Node(Target target, Path folder) {}

    private record Side(String name, Layout layout, List<Node> nodes, boolean isUnsynced) {}

    private final Choice choice;
    private final Path folder;
    private final PrintStream err;
    private final List<Side> sides = new ArrayList<>();
    private final Set<Integer> ports = new HashSet<>();
    private final Map<String, String> nodeSettings = new LinkedHashMap<>();
    private final Map<String, String> clientSettings = new HashMap<>();
    private final Map<String, String> facts = new LinkedHashMap<>();
    private final Cleanup cleanup = new Cleanup();
    private final ExitHook exitHook;

    private OwnBrokers(Choice choice, PrintStream err) throws IOException {
        this.choice = choice;
        this.folder = Files.createTempDirectory(choice.parent().toAbsolutePath(), "tailrace-bench-");
        this.err = err;
        this.exitHook = new ExitHook(cleanup, folder);
    }

    /** Downloads missing jars, and prepares the directories and start scripts of all nodes. It does not start them. */
    public static OwnBrokers prepare(Choice choice, Bench.Plan plan, PrintStream err)
            throws IOException, InterruptedException {
        if (choice.tls() && !plan.supportsTls()) {
            throw new IllegalArgumentException(
                    "--tls is only for cold and the paired workloads, such as --only bulk,services");
        }
        Map<String, Build> builds = builds(choice.peers(), err);
        if (!choice.disks().isEmpty()) {
            long perSide = IntStream.rangeClosed(1, choice.nodes())
                    .map(id -> choice.disk(id).gibibytes())
                    .sum();
            SlowDisk.check(
                    perSide * builds.size() * Math.max(1, choice.delaysMs().size()));
        }
        OwnBrokers brokers = new OwnBrokers(choice, err);
        // After Ctrl-C, the hook waits for this lock, so that it misses no disk or node that is just being added.
        synchronized (brokers.cleanup) {
            brokers.prepare(builds, plan);
        }
        return brokers;
    }

    private static Map<String, Build> builds(List<String> peers, PrintStream err)
            throws IOException, InterruptedException {
        Map<String, Build> builds = new LinkedHashMap<>(Map.of("Tailrace", TailraceNode.ours()));
        for (String text : peers) {
            PeerOption peer = PeerOption.parse(text);
            Build build = Build.find(peer.location(), err);
            builds.put(peer.uniqueName(build.defaultName(), builds.keySet()), build);
        }
        return builds;
    }

    static String unique(String name, Set<String> taken) {
        String unique = name;
        for (int n = 2; taken.contains(unique); n++) {
            unique = name + " " + n;
        }
        return unique;
    }

    private void prepare(Map<String, Build> builds, Bench.Plan plan) throws IOException, InterruptedException {
        cleanup.add(() -> deleteFolder(folder));
        if (plan.needsRetention()) {
            nodeSettings.put(RETENTION_INTERVAL, "1000");
        }
        if (choice.tls()) {
            nodeSettings.putAll(certificate("keystore"));
            clientSettings.putAll(certificate("truststore"));
            clientSettings.put("security.protocol", "SSL");
        }
        facts.put("machine", MachineFacts.machine());
        facts.put("cores", choice.cores().description());
        for (Map.Entry<String, Build> build : builds.entrySet()) {
            facts.put(build.getKey(), build.getValue().description());
            if (choice.delaysMs().isEmpty()) {
                addSide(build.getKey(), build.getValue(), Layout.HOST);
            }
            for (long delayMs : choice.delaysMs()) {
                Layout layout = addSide(build.getKey() + ", " + delayMs + " ms", build.getValue(), Layout.RELAY_HOST);
                startRelays(layout, Duration.ofMillis(delayMs));
            }
        }
        facts.put("disk", MachineFacts.disk(sides.getFirst().nodes().getFirst().folder()));
        if (!choice.disks().isEmpty()) {
            facts.put(
                    "limits of the disks",
                    choice.disks().stream().map(SlowDisk::description).collect(Collectors.joining("; ")));
        }
        cleanup.add(StartedBroker::killAll);
        choice.cores().pinLoad();
    }

    private Map<String, String> certificate(String kind) throws IOException, InterruptedException {
        return LocalCertificate.in(folder).settings(kind);
    }

    private Layout addSide(String wantedName, Build build, String peerHost) throws IOException, InterruptedException {
        Layout layout = Layout.find(choice.nodes(), peerHost, choice.tls(), ports);
        String name = unique(wantedName, sides.stream().map(Side::name).collect(Collectors.toSet()));
        Map<String, String> settings = new LinkedHashMap<>(nodeSettings);
        if (build instanceof TailraceNode) {
            settings.putAll(choice.options());
        } else if (build instanceof KafkaNode kafka && kafka.isDurable() && layout.isCluster()) {
            settings.putAll(certificate("keystore"));
            settings.putAll(certificate("truststore"));
        }
        List<Node> nodes = new ArrayList<>();
        for (int id : layout.ids()) {
            Path own = Files.createDirectory(folder.resolve("side-" + (sides.size() + 1) + "-node-" + id));
            if (!choice.disks().isEmpty()) {
                choice.disk(id).mount(own, cleanup);
            }
            cleanup.add(() -> keepLog(own));
            String script = build.prepare(own, layout, id, settings, choice.cores());
            nodes.add(new Node(new Target(name, layout.plainAddress(id), List.of(), Optional.of(script)), own));
        }
        sides.add(new Side(name, layout, nodes, build instanceof TailraceNode tailrace && tailrace.isUnsynced()));
        return layout;
    }

    private void startRelays(Layout layout, Duration roundTrip) throws IOException {
        for (int id : layout.ids()) {
            for (int port = layout.peerPort(id); port < layout.peerPort(id) + Layout.PEER_PORTS; port++) {
                InetSocketAddress address = new InetSocketAddress(layout.peerHost(), port);
                cleanup.add(DelayRelay.start(address, new InetSocketAddress(Layout.HOST, port), roundTrip)::close);
            }
        }
    }

    /**
     * Returns the brokers to compare, without starting them. A single-node broker comes with its start command; a
     * cluster has none.
     */
    public List<Target> startable() {
        return sides.stream().map(side -> target(side, List.of())).toList();
    }

    private Target target(Side side, List<Long> pids) {
        return new Target(
                side.name(),
                side.layout().bootstrap(),
                pids,
                side.layout().isCluster()
                        ? Optional.empty()
                        : side.nodes().getFirst().target().startCommand(),
                clientSettings,
                side.nodes().stream().map(Node::folder).toList(),
                side.isUnsynced(),
                side.nodes().stream().map(Node::target).toList());
    }

    /** Returns the test conditions for the report, such as the machine and the disk, keyed by their heading. */
    public Map<String, String> facts() {
        return facts;
    }

    /**
     * Starts all brokers and returns them. Clusters start one after the other, because nodes can miss their timeouts
     * when many JVMs start at once.
     */
    @Override
    public List<Target> targets() throws Exception {
        List<Target> targets = new ArrayList<>();
        for (Side side : sides) {
            Target target = target(side, start(side.nodes()));
            if (side.layout().isCluster()) {
                Clients.awaitCluster(target);
            }
            String pids = target.pids().stream().map(String::valueOf).collect(Collectors.joining(","));
            err.println(target.name() + " runs as process " + pids + " on " + target.bootstrap());
            targets.add(target);
        }
        return targets;
    }

    private List<Long> start(List<Node> nodes) throws IOException, InterruptedException {
        List<StartedBroker> started = new ArrayList<>();
        synchronized (cleanup) {
            if (cleanup.isClosed()) {
                throw new IOException("the bench was interrupted");
            }
            for (Node node : nodes) {
                started.add(StartedBroker.start(node.target(), false));
            }
        }
        for (int i = 0; i < nodes.size(); i++) {
            try {
                started.get(i).awaitAnswer();
            } catch (IOException failed) {
                throw new IOException(
                        failed.getMessage() + ": " + lastLines(nodes.get(i).folder()), failed);
            }
        }
        return started.stream().map(StartedBroker::pid).toList();
    }

    public static String lastLines(Path node) throws IOException {
        List<String> lines = Files.readAllLines(node.resolve("log"));
        return String.join("\n", lines.subList(Math.max(0, lines.size() - 20), lines.size()));
    }

    private void keepLog(Path node) throws IOException {
        if (choice.logs().isPresent() && Files.exists(node.resolve("log"))) {
            Path copy = choice.logs().get().resolve(node.getFileName() + ".log");
            Files.copy(node.resolve("log"), copy, StandardCopyOption.REPLACE_EXISTING);
        }
    }

    /** Stops all nodes and removes their files. */
    @Override
    public void close() {
        exitHook.close();
    }

    public static void deleteFolder(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
