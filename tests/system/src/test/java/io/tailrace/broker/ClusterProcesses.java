// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.awaitility.core.ThrowingRunnable;

/** Runs the nodes of one cluster as processes that can be killed and restarted. Node ids begin at 1. */
public final class ClusterProcesses implements AutoCloseable {

    private static final String SECRET = "the secret of a test cluster";

    /** Measurements can name a file with the JVM flags of real nodes, such as {@code bin/jvm/broker}. */
    private static final List<String> FLAGS = Optional.ofNullable(System.getProperty("tailrace.chaos.jvm"))
            .map(file -> List.of("@" + file))
            .orElse(NodeJvm.SMALL);

    private final Path dir;
    private final List<Place> places;
    private final Map<Integer, Process> running = new HashMap<>();

    /**
     * Where a node lives.
     *
     * @param clusterPort the two after it are the node's too
     * @param data its {@code log.dirs}
     * @param prefix of the command that starts it
     */
    public record Place(String host, int kafkaPort, int clusterPort, Path data, List<String> prefix) {

        String kafka() {
            return host + ":" + kafkaPort;
        }

        String cluster() {
            return host + ":" + clusterPort;
        }
    }

    /** Prepares nodes on loopback, with their data and output in {@code dir}. Starts none of them. */
    public ClusterProcesses(Path dir, int nodes) throws IOException {
        this(dir, onLoopback(dir, nodes));
    }

    /** Prepares nodes at these places, with their output in {@code dir}. Starts none of them. */
    public ClusterProcesses(Path dir, List<Place> places) {
        this.dir = dir;
        this.places = List.copyOf(places);
    }

    /** Returns places with free loopback ports, and with data in subdirectories of {@code dir}. */
    public static List<Place> onLoopback(Path dir, int nodes) throws IOException {
        List<Place> places = new ArrayList<>();
        for (int node = 1; node <= nodes; node++) {
            places.add(new Place(
                    "127.0.0.1", FreePorts.one(), FreePorts.inARow(3), dir.resolve("data" + node), List.of()));
        }
        return places;
    }

    /** Starts a node, and returns at once. {@code settings} are pairs of key and value. */
    public void start(int node, String... settings) throws IOException {
        start(node, NodeJvm.tailrace(FLAGS), settings);
    }

    /** Starts a node with another command in place of {@code tailrace}, such as that of an earlier release. */
    public void start(int node, List<String> tailrace, String... settings) throws IOException {
        Map<String, String> config = config(node);
        for (int i = 0; i < settings.length; i += 2) {
            config.put(settings[i], settings[i + 1]);
        }
        List<String> command = new ArrayList<>(tailrace);
        command.add("start");
        config.forEach((key, value) -> {
            if (!value.isEmpty()) {
                command.add("-o");
                command.add(key + "=" + value);
            }
        });
        run(node, command);
    }

    /** Starts any program as the node's process, such as another broker, and returns at once. */
    public void run(int node, List<String> program) throws IOException {
        List<String> command = new ArrayList<>(places.get(node - 1).prefix());
        command.addAll(program);
        Files.createDirectories(dir);
        running.put(node, Command.of(command).startAppending(output(node)));
    }

    /** Returns the settings that every start of a node has, in a map that the caller may change. */
    public Map<String, String> config(int node) {
        Place place = places.get(node - 1);
        Map<String, String> config = new HashMap<>();
        config.put("node.id", Integer.toString(node));
        config.put("listeners", "PLAINTEXT://" + place.kafka());
        config.put("http.port", "0");
        config.put("log.dir.min.free.bytes", "0");
        config.put("log.dirs", place.data().toString());
        config.put("cluster.listener", place.cluster());
        config.put("cluster.secret", SECRET);
        config.put(
                "controller.quorum.bootstrap.servers",
                places.stream().map(Place::cluster).collect(Collectors.joining(",")));
        return config;
    }

    /** Returns the node's log directory. */
    public Path data(int node) {
        return places.get(node - 1).data();
    }

    private Path output(int node) {
        return dir.resolve("output" + node);
    }

    /** Kills the node like {@code kill -9}. */
    public void kill(int node) {
        Process process = running.remove(node);
        if (process != null) {
            process.destroyForcibly().onExit().orTimeout(30, TimeUnit.SECONDS).join();
        }
    }

    /** Stops the node cleanly, like {@code kill}. */
    public void stop(int node) {
        Process process = running.remove(node);
        if (process != null) {
            process.destroy();
            process.onExit().orTimeout(90, TimeUnit.SECONDS).join();
        }
    }

    /** Stops these nodes cleanly at the same time. The future completes when their processes have ended. */
    public CompletableFuture<Void> stopTogether(int... nodes) {
        return CompletableFuture.allOf(IntStream.of(nodes)
                .mapToObj(running::remove)
                .filter(Objects::nonNull)
                .map(process -> {
                    process.destroy();
                    return process.onExit();
                })
                .toArray(CompletableFuture[]::new));
    }

    /** Returns true if the node's process is alive, also while it is paused. */
    public boolean isRunning(int node) {
        Process process = running.get(node);
        return process != null && process.isAlive();
    }

    /** Suspends the node with {@code SIGSTOP}. Needs the command {@code kill}. */
    public void pause(int node) throws IOException {
        signal(node, "STOP");
    }

    /** Resumes a paused node. */
    public void resume(int node) throws IOException {
        signal(node, "CONT");
    }

    /** Makes each running node write a thread dump to its output. */
    public void dumpThreads() throws IOException {
        for (int node = 1; node <= places.size(); node++) {
            signal(node, "QUIT");
        }
    }

    /** Writes the heap of each running node to {@code heapN.hprof}, to investigate an anomaly. */
    public void dumpHeaps() throws IOException {
        for (int node = 1; node <= places.size(); node++) {
            Process process = running.get(node);
            if (process != null && process.isAlive()) {
                Command.of(
                                Command.jdkTool("jcmd"),
                                Long.toString(process.pid()),
                                "GC.heap_dump",
                                dir.resolve("heap" + node + ".hprof")
                                        .toAbsolutePath()
                                        .toString())
                        .startAppending(output(node))
                        .onExit()
                        .orTimeout(60, TimeUnit.SECONDS)
                        .join();
            }
        }
    }

    /** Returns the process id of a running node. */
    public long pid(int node) {
        return running.get(node).pid();
    }

    /** The CPU time of the node's process; zero if it does not run, or the system does not report it. */
    public Duration cpu(int node) {
        Process process = running.get(node);
        return process == null
                ? Duration.ZERO
                : process.info().totalCpuDuration().orElse(Duration.ZERO);
    }

    private void signal(int node, String name) throws IOException {
        Process process = running.get(node);
        if (process != null && process.isAlive()) {
            new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                    .inheritIO()
                    .start()
                    .onExit()
                    .orTimeout(30, TimeUnit.SECONDS)
                    .join();
        }
    }

    public String address(int node) {
        return places.get(node - 1).kafka();
    }

    /** Returns the {@code bootstrap.servers} of all nodes. */
    public String bootstrap() {
        return places.stream().map(Place::kafka).collect(Collectors.joining(","));
    }

    /** Returns stock clients with Kafka's defaults that bootstrap from all nodes. */
    public StockClients clients() {
        return StockClients.at(bootstrap());
    }

    public int size() {
        return places.size();
    }

    /** Returns an admin client that bootstraps from the given nodes, or from all if none is given. */
    public Admin admin(int... nodes) {
        IntStream known = nodes.length == 0 ? IntStream.rangeClosed(1, places.size()) : IntStream.of(nodes);
        return Admin.create(Map.of(
                "bootstrap.servers",
                known.mapToObj(this::address).collect(Collectors.joining(",")),
                "default.api.timeout.ms",
                "60000",
                "request.timeout.ms",
                "15000"));
    }

    /**
     * A topic that is there, or is about to be: whichever node a client asks may hear of it a moment after the node that was asked to create it.
     */
    public static TopicDescription describe(Admin admin, String topic) {
        return await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(100))
                .ignoreExceptionsMatching(it ->
                        it instanceof ExecutionException && it.getCause() instanceof UnknownTopicOrPartitionException)
                .until(
                        () -> admin.describeTopics(List.of(topic))
                                .topicNameValues()
                                .get(topic)
                                .get(60, TimeUnit.SECONDS),
                        Objects::nonNull);
    }

    /** Repeats the assertions until they pass, or fails with the nodes' output. */
    public void eventually(ThrowingRunnable assertions) {
        eventually(Eventually.TIMEOUT, assertions);
    }

    public void eventually(Duration timeout, ThrowingRunnable assertions) {
        try {
            Eventually.eventually(timeout, assertions);
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(outputs(), e);
        }
    }

    /** Waits until the node with this HTTP port is ready. The cluster lists a node before it opens that port. */
    public void awaitHttp(int port) {
        eventually(() -> assertThat(
                        Http.get("http://127.0.0.1:" + port + "/readyz").statusCode())
                .isEqualTo(200));
    }

    /** Returns all lines of the node's output. */
    public List<String> printed(int node) throws IOException {
        return Files.readAllLines(output(node));
    }

    /** Returns the port of the node's {@code cluster.listener}. The node also uses the next two. */
    public int clusterPort(int node) {
        return places.get(node - 1).clusterPort();
    }

    /** Returns the end of each node's output, for the message of a failed test. */
    public String outputs() {
        StringBuilder all = new StringBuilder();
        for (int node = 1; node <= places.size(); node++) {
            try {
                List<String> lines = Files.exists(output(node)) ? Files.readAllLines(output(node)) : List.of();
                all.append("\nnode ").append(node).append(":\n  ");
                all.append(String.join("\n  ", lines.subList(Math.max(0, lines.size() - 25), lines.size())));
            } catch (IOException e) {
                all.append(e);
            }
        }
        return all.toString();
    }

    @Override
    public void close() {
        List.copyOf(running.keySet()).forEach(this::kill);
    }
}
