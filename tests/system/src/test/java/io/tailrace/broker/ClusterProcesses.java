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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.awaitility.core.ThrowingRunnable;

/**
 * Runs the nodes of one cluster as processes that can be killed and restarted. Node ids begin at 1.
 *
 * <p>Closing fails on an unplanned exit, a broken invariant, a leaked buffer or an undeclared error.
 */
public final class ClusterProcesses implements AutoCloseable {

    private static final String SECRET = "the secret of a test cluster";

    /** Measurements can name a file with the JVM flags of real nodes, such as {@code bin/jvm/broker}. */
    private static final String MEASURED_FLAGS = System.getProperty("tailrace.chaos.jvm", "");

    private final Path dir;
    private final List<Place> places;
    private final List<WatchedProcess> processes;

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
        this.processes = IntStream.rangeClosed(1, places.size())
                .mapToObj(node -> new WatchedProcess(output(node)))
                .toList();
    }

    /** Starts nodes on loopback with the same settings, and returns when all serve. */
    public static ClusterProcesses serving(Path dir, int nodes, String... settings) throws IOException {
        ClusterProcesses cluster = new ClusterProcesses(dir, nodes);
        try {
            for (int node = 1; node <= nodes; node++) {
                cluster.start(node, settings);
            }
            return cluster;
        } catch (IOException | RuntimeException | AssertionError e) {
            try (cluster) {
                throw e;
            }
        }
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

    /**
     * Starts a node. {@code settings} are pairs of key and value. The call that completes the cluster returns when all
     * nodes serve. Earlier ones cannot wait, and a restart does not, so that a test can act during it.
     */
    public void start(int node, String... settings) throws IOException {
        start(node, tailrace(), settings);
    }

    private static List<String> tailrace() {
        return MEASURED_FLAGS.isEmpty()
                ? NodeJvm.tailrace(NodeJvm.SMALL)
                : NodeJvm.measured(List.of("@" + MEASURED_FLAGS));
    }

    /** Starts a node with another command in place of {@code tailrace}, such as that of an earlier release. */
    public void start(int node, List<String> tailrace, String... settings) throws IOException {
        boolean isFirstStart = !process(node).wasStarted();
        launch(node, tailrace, settings);
        if (isFirstStart && processes.stream().allMatch(WatchedProcess::isRunning)) {
            awaitServing();
        }
    }

    /** Waits until each running node is registered, and has opened all its ports. */
    public void awaitServing() {
        processes.stream().filter(WatchedProcess::isRunning).forEach(WatchedProcess::awaitServing);
    }

    /** Starts a node that need not come up, and returns at once. */
    public void launch(int node, String... settings) throws IOException {
        launch(node, tailrace(), settings);
    }

    public void launch(int node, List<String> tailrace, String... settings) throws IOException {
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
        process(node).start(command, Map.of());
    }

    private WatchedProcess process(int node) {
        return processes.get(node - 1);
    }

    /** Declares errors that the test causes at this node, each by a part of its line or stack trace. */
    public void expectError(int node, String... texts) {
        process(node).judge.expectError(texts);
    }

    /** Declares errors that the test may cause at any node. */
    public void expectError(String... texts) {
        processes.forEach(it -> it.judge.expectError(texts));
    }

    /** Waits until the node's process ends by itself, as the test has planned, and returns its exit code. */
    public int awaitExit(int node) {
        return process(node).awaitExit();
    }

    /** Returns the settings that every start of a node has, in a map that the caller may change. */
    public Map<String, String> config(int node) {
        Place place = places.get(node - 1);
        Map<String, String> config = new HashMap<>(TimeoutProfile.settings());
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
        process(node).kill();
    }

    /** Signals all these nodes before it waits for one, so that none has the time to react to the end of another. */
    public void killTogether(List<Integer> nodes) {
        nodes.forEach(node -> process(node).sendKill());
        nodes.forEach(this::kill);
    }

    /** Declares that the test fills the node's disk. A node that cannot write its metadata log may exit. */
    public void expectFullDisk(int node) {
        expectError(node, Harm.FULL_DISK.errors());
        process(node).allowExitAfter("No space left on device");
    }

    /** Stops the node cleanly, like {@code kill}. */
    public void stop(int node) {
        process(node).stop().orTimeout(90, TimeUnit.SECONDS).join();
    }

    /** Stops these nodes cleanly at the same time. The future completes when their processes have ended. */
    public CompletableFuture<Void> stopTogether(int... nodes) {
        return CompletableFuture.allOf(
                IntStream.of(nodes).mapToObj(node -> process(node).stop()).toArray(CompletableFuture[]::new));
    }

    /** Returns true if the node's process is alive, also while it is paused. */
    public boolean isRunning(int node) {
        return process(node).isRunning();
    }

    /** Suspends the node with {@code SIGSTOP}. Needs the command {@code kill}. */
    public void pause(int node) throws IOException {
        if (!TimeoutProfile.isAlone()) {
            throw new IllegalStateException("a test that pauses a node depends on timeouts, and needs @RunsAlone");
        }
        process(node).setPaused(true);
    }

    /** Resumes a paused node. */
    public void resume(int node) throws IOException {
        process(node).setPaused(false);
    }

    /** Makes each running node write a thread dump to its output. */
    public void dumpThreads() throws IOException {
        for (int node = 1; node <= places.size(); node++) {
            process(node).signal("QUIT");
        }
    }

    /** Writes the heap of each running node to {@code heapN.hprof}, to investigate an anomaly. */
    public void dumpHeaps() throws IOException {
        for (int node = 1; node <= places.size(); node++) {
            if (isRunning(node)) {
                Command.of(
                                Command.jdkTool("jcmd"),
                                Long.toString(pid(node)),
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
        return process(node).process().pid();
    }

    /** The CPU time of the node's process; zero if it does not run, or the system does not report it. */
    public Duration cpu(int node) {
        return isRunning(node)
                ? process(node).process().info().totalCpuDuration().orElse(Duration.ZERO)
                : Duration.ZERO;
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
        Path folder = process(1).judge.newFolder();
        List<String> faults = new ArrayList<>();
        try {
            for (int node = 1; node <= size(); node++) {
                faults.addAll(process(node).examine(folder, "node" + node));
            }
        } finally {
            processes.forEach(WatchedProcess::kill);
        }
        NodeJudge.assertNone(faults, folder);
    }
}
