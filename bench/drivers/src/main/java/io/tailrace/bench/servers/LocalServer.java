// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.servers;

import io.tailrace.bench.Cleanup;
import io.tailrace.bench.Cores;
import io.tailrace.bench.ProcessStats;
import io.tailrace.bench.StartedBroker;
import io.tailrace.bench.Target;
import io.tailrace.bench.local.Build;
import io.tailrace.bench.local.CoreSplit;
import io.tailrace.bench.local.ExitHook;
import io.tailrace.bench.local.Layout;
import io.tailrace.bench.local.LocalCertificate;
import io.tailrace.bench.local.MachineFacts;
import io.tailrace.bench.local.OwnBrokers;
import io.tailrace.bench.local.StartScript;
import io.tailrace.bench.local.TailraceNode;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * One process of any server, or a cluster of Tailrace, with an empty folder and free ports on loopback. When this object is closed or the bench
 * exits, the processes are killed and their files are deleted.
 */
public final class LocalServer implements AutoCloseable {

    public static final String HOST = Layout.HOST;

    private static final long START_TIMEOUT_S = 180;

    /** The folder for the data of all servers, their cores, and whether their HTTP ports use TLS. */
    public record Place(Path parent, CoreSplit cores, boolean tls) {

        /** Moves this process to the cores of the load, and returns the test conditions by their heading. */
        public Map<String, String> enter() throws IOException, InterruptedException {
            Map<String, String> facts = new LinkedHashMap<>();
            facts.put("machine", MachineFacts.machine());
            facts.put("cores", cores.description());
            try (LocalServer unstarted = new LocalServer(new Place(parent, cores, false))) {
                facts.put("disk", MachineFacts.disk(unstarted.folder));
            }
            cores.pinLoad();
            return facts;
        }
    }

    private final CoreSplit cores;
    private final Layout layout;
    private final Path folder;
    private final Cleanup cleanup = new Cleanup();
    private final ExitHook exitHook;
    private final Optional<LocalCertificate> certificate;
    private final List<StartedBroker> running = new ArrayList<>();

    /** Creates the folder and picks the ports. It starts nothing. */
    public LocalServer(Place place) throws IOException, InterruptedException {
        this(place, 1);
    }

    public LocalServer(Place place, int nodes) throws IOException, InterruptedException {
        cores = place.cores();
        layout = Layout.find(nodes, HOST, false, new HashSet<>());
        folder = Files.createTempDirectory(place.parent().toAbsolutePath(), "tailrace-bench-");
        cleanup.add(() -> OwnBrokers.deleteFolder(folder));
        exitHook = new ExitHook(cleanup, folder);
        certificate = place.tls() ? Optional.of(LocalCertificate.in(folder)) : Optional.empty();
    }

    /** Returns the certificate that the HTTP port must present, or empty if it is plain. */
    public Optional<LocalCertificate> certificate() {
        return certificate;
    }

    /** Returns the working directory of the process. */
    public Path folder() {
        return folder;
    }

    /** Returns the port for the server's own protocol, on which a Tailrace node has its Kafka listener. */
    public int nativePort() {
        return layout.firstPorts().getFirst();
    }

    /** Returns the port for HTTP and WebSockets. */
    public int httpPort() {
        return nativePort() + 1;
    }

    /** Returns that port of each running node. */
    public List<Integer> httpPorts() {
        return layout.firstPorts().stream()
                .limit(running.size())
                .map(first -> first + 1)
                .toList();
    }

    /** Sends SIGKILL to the running node with the highest id, and waits for its exit. */
    public void killLastNode() throws InterruptedException {
        running.removeLast().kill();
    }

    /** Starts a program without waiting until it is ready. */
    public void start(String... command) throws IOException {
        launch(StartScript.of(
                folder,
                "",
                Stream.concat(cores.prefix().stream(), Stream.of(command)).toList()));
    }

    /** Starts the Tailrace nodes without waiting until they are ready. Returns the target to which Kafka clients connect. */
    public Target start(TailraceNode build, Map<String, String> settings) throws IOException, InterruptedException {
        Map<String, String> all = new LinkedHashMap<>(settings);
        all.put("http.host", HOST);
        certificate.ifPresent(
                it -> it.settings("keystore").forEach((key, value) -> all.put("listener.name.http." + key, value)));
        List<Target> nodes = new ArrayList<>();
        for (int id : layout.ids()) {
            all.put("http.port", Integer.toString(layout.firstPorts().get(id - 1) + 1));
            nodes.add(launch(build.prepare(Files.createDirectories(folderOf(id)), layout, id, all, cores)));
        }
        return nodes.getFirst();
    }

    /** Starts Apache Kafka with its defaults, without waiting until it is ready. The first call downloads it. */
    public Target startKafka(PrintStream err) throws IOException, InterruptedException {
        return launch(Build.find(OwnBrokers.KAFKA, err).prepare(folder, layout, 1, Map.of(), cores));
    }

    private Path folderOf(int id) {
        return layout.isCluster() ? folder.resolve("node" + id) : folder;
    }

    private Target launch(String script) throws IOException {
        Target target = new Target("the server", layout.bootstrap(), List.of(), Optional.of(script));
        // After Ctrl-C, the hook waits for this lock, so that it does not miss the process.
        synchronized (cleanup) {
            if (cleanup.isClosed()) {
                throw new IOException("the bench was interrupted");
            }
            StartedBroker started = StartedBroker.start(target, false);
            cleanup.add(started::kill);
            running.add(started);
        }
        return target;
    }

    /** Repeats a request to the starting server while it throws an {@link IOException}, and returns its result. */
    public <T> T await(Callable<T> request) throws Exception {
        long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_TIMEOUT_S);
        while (true) {
            try {
                return request.call();
            } catch (IOException notYet) {
                if (!isAlive() || System.nanoTime() > deadlineNs) {
                    throw new IOException("the server did not start (" + notYet.getMessage() + "): " + log(), notYet);
                }
                Thread.sleep(50);
            }
        }
    }

    public boolean isAlive() {
        return running.stream().allMatch(it -> ProcessHandle.of(it.pid()).isPresent());
    }

    /** Returns the last lines of each process's output. */
    public String log() throws IOException {
        List<String> logs = new ArrayList<>();
        for (int id : layout.ids()) {
            logs.add(OwnBrokers.lastLines(folderOf(id)));
        }
        return String.join("\n\n", logs);
    }

    /** Returns the process id of the first node. */
    public long pid() {
        return running.getFirst().pid();
    }

    /** Returns the cores on which the process may run. */
    public Set<Integer> cores() throws IOException {
        return Cores.allowed(pid());
    }

    public ProcessStats stats() {
        return running.stream()
                .map(it -> ProcessStats.read(it.pid()))
                .reduce(ProcessStats::plus)
                .orElseThrow();
    }

    @Override
    public void close() {
        exitHook.close();
    }
}
