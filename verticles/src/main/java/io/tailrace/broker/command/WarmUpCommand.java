// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.Broker;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code tailrace warm-up}: the training run for the JVM's class archive. It starts a node on empty storage like
 * {@link StartCommand}, serves {@link TrainingClients} and stops. It then repeats that with a cluster of two nodes.
 *
 * <p>The launcher runs it once, and later starts load the recorded classes.
 */
final class WarmUpCommand {

    private static final Logger LOG = LoggerFactory.getLogger(WarmUpCommand.class);

    /**
     * The ports per cluster node: three for the cluster, and a fixed one for clients, which other nodes must know in
     * advance.
     */
    private static final int PORTS = 4;

    private static final long START_TIMEOUT_S = 60;

    private static final String ANY_PORT = "PLAINTEXT://localhost:0";

    private WarmUpCommand() {}

    static int run() throws Exception {
        Path data = Files.createTempDirectory("tailrace-warm-up");
        try {
            Broker alone = start(data.resolve("alone"), Map.of("listeners", ANY_PORT));
            ask(port(alone, Broker.HTTP), "/readyz");
            serve(List.of(alone));
            try {
                serveTogether(data);
            } catch (ExecutionException | TimeoutException | IOException e) {
                // The classes that were recorded so far are kept.
                LOG.warn("the cluster warm-up failed, so nodes of a cluster will start more slowly", e);
            }
        } finally {
            delete(data);
        }
        return 0;
    }

    /** Runs a cluster of two nodes, to cover membership, elections and replication. */
    private static void serveTogether(Path data) throws Exception {
        int first = freePorts(2 * PORTS);
        List<String> addresses = List.of("127.0.0.1:" + first, "127.0.0.1:" + (first + PORTS));
        List<CompletableFuture<Broker>> starting = new ArrayList<>();
        for (int node = 1; node <= addresses.size(); node++) {
            Map<String, String> settings = Map.of(
                    "node.id",
                    Integer.toString(node),
                    "listeners",
                    "PLAINTEXT://localhost:" + (first + node * PORTS - 1),
                    "cluster.listener",
                    addresses.get(node - 1),
                    "controller.quorum.bootstrap.servers",
                    String.join(",", addresses),
                    "cluster.secret",
                    "of this training run only",
                    "controlled.shutdown.enable",
                    "false");
            Path folder = data.resolve("node-" + node);
            starting.add(CompletableFuture.supplyAsync(
                    () -> startUnchecked(folder, settings), task -> new Thread(task).start()));
        }
        // Fail at the first error, because each node would wait forever for the other.
        CompletableFuture<Object> oneFailed = new CompletableFuture<>();
        starting.forEach(node -> node.exceptionally(failure -> {
            oneFailed.completeExceptionally(failure);
            return null;
        }));
        CompletableFuture<Void> allServe = CompletableFuture.allOf(starting.toArray(CompletableFuture[]::new));
        CompletableFuture.anyOf(allServe, oneFailed).get(START_TIMEOUT_S, TimeUnit.SECONDS);
        serve(starting.stream().map(CompletableFuture::join).toList());
    }

    /** Returns the first of {@code count} consecutive free ports. */
    private static int freePorts(int count) throws IOException {
        for (int first = 20_000; ; first += count) {
            if (IntStream.range(first, first + count).allMatch(WarmUpCommand::isFree)) {
                return first;
            }
        }
    }

    private static boolean isFree(int port) {
        try (ServerSocket free = new ServerSocket(port)) {
            return free.isBound();
        } catch (IOException taken) {
            return false;
        }
    }

    private static Broker startUnchecked(Path folder, Map<String, String> settings) {
        try {
            return start(folder, settings);
        } catch (Exception e) {
            throw new CompletionException(e);
        }
    }

    private static Broker start(Path folder, Map<String, String> settings) throws Exception {
        Path file = Files.writeString(Files.createDirectories(folder).resolve("node.properties"), "http.port=0\n");
        Map<String, String> overrides = new HashMap<>(settings);
        overrides.put("log.dirs", folder.resolve("data").toString());
        // Ignore the environment, which configures the real node.
        return StartCommand.serve(new ConfigOptions(file, overrides).load(Map.of()));
    }

    private static int port(Broker broker, String listener) {
        return Objects.requireNonNull(broker.ports().get(listener), listener);
    }

    private static void ask(int port, String path) throws IOException {
        try (Socket socket = new Socket("localhost", port)) {
            socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
            socket.getInputStream().readAllBytes();
        }
    }

    /** Runs the client workload, and then stops the nodes. */
    private static void serve(List<Broker> brokers) throws Exception {
        String bootstrap = brokers.stream()
                .map(broker -> "localhost:" + port(broker, "PLAINTEXT"))
                .collect(Collectors.joining(","));
        try {
            TrainingClients.runInOwnProcess(
                    bootstrap, brokers.size(), "localhost:" + port(brokers.getFirst(), Broker.HTTP));
        } finally {
            for (Broker broker : brokers) {
                broker.stop().toCompletionStage().toCompletableFuture().get();
            }
        }
    }

    private static void delete(Path folder) throws IOException {
        try (Stream<Path> paths = Files.walk(folder)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        }
    }
}
