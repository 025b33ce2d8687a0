// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench.local;

import io.tailrace.client.bench.Bench;
import io.tailrace.client.bench.StartedBroker;
import io.tailrace.client.bench.Target;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs this Tailrace and a second broker on free ports with empty directories. They start with the first workload that needs
 * them. When this object is closed or the process ends, they stop and their files are deleted.
 */
public final class OwnBrokers implements Bench.Running, AutoCloseable {

    private static final String OURS = "Tailrace";

    /**
     * The brokers to start.
     *
     * @param peer the {@code tailrace.jar} of another build or a class path, or null for Apache Kafka
     * @param parent folder for the data of both
     */
    public record Choice(@Nullable String peer, CoreSplit cores, Path parent) {}

    private final Path folder;
    private final PrintStream err;
    private final List<Target> targets = new ArrayList<>();
    private final Map<String, String> facts = new LinkedHashMap<>();
    private final Thread atExit = new Thread(this::remove, "bench-cleaner");

    private OwnBrokers(Path folder, PrintStream err) {
        this.folder = folder;
        this.err = err;
    }

    /** Fetches missing jars and prepares both brokers for their start. */
    public static OwnBrokers prepare(Choice choice, PrintStream err) throws IOException, InterruptedException {
        Path home = TailraceNode.ourHome();
        Path kafkaJars = choice.peer() == null ? KafkaJars.fetched(home, err) : null;
        TailraceNode other = choice.peer() == null ? null : TailraceNode.of(choice.peer());
        OwnBrokers brokers = new OwnBrokers(Files.createTempDirectory(choice.parent(), "tailrace-bench-"), err);
        Runtime.getRuntime().addShutdownHook(brokers.atExit);
        brokers.facts.put("machine", MachineFacts.machine());
        brokers.facts.put("disk", MachineFacts.disk(brokers.folder));
        brokers.facts.put("cores", choice.cores().description());
        brokers.facts.put(OURS, MachineFacts.commit(home));
        brokers.add(OURS, TailraceNode.ours(), choice.cores());
        if (other != null) {
            brokers.facts.put("peer", other.program());
            brokers.add("peer", other, choice.cores());
        } else if (kafkaJars != null) {
            brokers.addKafka(KafkaNode.of(kafkaJars), choice.cores());
        }
        choice.cores().pinLoad();
        return brokers;
    }

    private void add(String name, TailraceNode node, CoreSplit cores) throws IOException {
        int port = freePorts(1).getFirst();
        Path own = Files.createDirectory(folder.resolve("broker-" + targets.size()));
        add(name, port, StartScript.of(own, "", with(cores, node.command(port))));
    }

    private void addKafka(KafkaNode node, CoreSplit cores) throws IOException, InterruptedException {
        List<Integer> ports = freePorts(2);
        Path own = Files.createDirectory(folder.resolve("broker-" + targets.size()));
        node.prepare(own, ports.get(0), ports.get(1));
        String script = StartScript.of(own, node.fresh(), with(cores, node.command()));
        add("Apache Kafka " + node.version(), ports.get(0), script);
    }

    private void add(String name, int port, String script) {
        targets.add(new Target(name, "localhost:" + port, List.of(), Optional.of(script)));
    }

    private static List<String> with(CoreSplit cores, List<String> command) {
        return Stream.concat(cores.prefix().stream(), command.stream()).toList();
    }

    /** Keeps all sockets open until the end, so that the ports are distinct. */
    private static List<Integer> freePorts(int count) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        }
        List<Integer> ports = new ArrayList<>();
        for (ServerSocket socket : sockets) {
            ports.add(socket.getLocalPort());
            socket.close();
        }
        return ports;
    }

    /** Returns the targets with their start commands, without starting them. */
    public List<Target> startable() {
        return List.copyOf(targets);
    }

    /** Returns the test conditions by heading. */
    public Map<String, String> facts() {
        return facts;
    }

    @Override
    public List<Target> targets() throws IOException, InterruptedException {
        List<StartedBroker> started = new ArrayList<>();
        for (Target target : targets) {
            started.add(StartedBroker.start(target, false));
        }
        List<Target> served = new ArrayList<>();
        for (int i = 0; i < targets.size(); i++) {
            Target target = targets.get(i);
            StartedBroker broker = started.get(i);
            try {
                broker.awaitAnswer();
            } catch (IOException failed) {
                throw new IOException(failed.getMessage() + ": " + lastLines(folder.resolve("broker-" + i)), failed);
            }
            err.println(target.name() + " runs as process " + broker.pid() + " on " + target.bootstrap());
            served.add(new Target(target.name(), target.bootstrap(), List.of(broker.pid()), target.startCommand()));
        }
        return served;
    }

    private static String lastLines(Path broker) throws IOException {
        List<String> lines = Files.readAllLines(broker.resolve("log"));
        return String.join("\n", lines.subList(Math.max(0, lines.size() - 20), lines.size()));
    }

    /** Stops both brokers and removes their files. */
    @Override
    public void close() {
        remove();
        Runtime.getRuntime().removeShutdownHook(atExit);
    }

    private void remove() {
        StartedBroker.killAll();
        try (Stream<Path> files = Files.exists(folder) ? Files.walk(folder) : Stream.empty()) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException left) {
            throw new UncheckedIOException("some files are left in " + folder, left);
        }
    }
}
