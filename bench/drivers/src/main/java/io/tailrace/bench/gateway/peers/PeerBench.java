// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.tailrace.bench.BenchPage;
import io.tailrace.bench.Report;
import io.tailrace.bench.local.PeerOption;
import io.tailrace.bench.local.TailraceNode;
import io.tailrace.bench.servers.LocalServer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Runs workloads on this build and its peers, each workload on new servers, and prints the results. */
public final class PeerBench {

    private static final String STORM = "storm";
    private static final String HANDSHAKES = "handshakes";
    private static final String FAILOVER = "failover";
    private static final Map<String, OtherServer> OTHER_SERVERS =
            Map.of("centrifugo", CentrifugoServer::contender, "nats", NatsServer::contender);
    private static final Map<String, PeerWorkload> WORKLOADS = new LinkedHashMap<>();

    static {
        WORKLOADS.put("idle", IdleMemory::run);
        WORKLOADS.put("broadcast", Deliveries::broadcast);
        WORKLOADS.put("keyed", Deliveries::keyed);
        WORKLOADS.put(STORM, Storm::run);
        WORKLOADS.put(HANDSHAKES, Handshakes::run);
        WORKLOADS.put(FAILOVER, Failover::run);
    }

    private PeerBench() {}

    private interface OtherServer {
        Contender contender(String program) throws IOException, InterruptedException;
    }

    private interface PeerWorkload {
        void run(Arena arena, Sizes sizes) throws Exception;
    }

    /**
     * The parameters of a run.
     *
     * @param peers the values of {@code --peer}
     * @param settings further settings for all builds of Tailrace
     * @param command the command line, for the report
     */
    public record Plan(
            List<String> peers,
            List<String> workloads,
            Sizes sizes,
            Map<String, String> settings,
            LocalServer.Place place,
            String command,
            boolean json) {}

    public static List<String> names() {
        return List.copyOf(WORKLOADS.keySet());
    }

    /** Returns the workloads that run if the user names none. */
    public static List<String> defaults() {
        return names().stream()
                .filter(name -> !name.equals(HANDSHAKES) && !name.equals(FAILOVER))
                .toList();
    }

    /** Blocks until all workloads are done. Without JSON, it prints each table as soon as it is complete. */
    public static void run(Plan plan, PrintStream out, PrintStream err) throws Exception {
        Map<String, PeerWorkload> workloads = new LinkedHashMap<>();
        plan.workloads().forEach(name -> workloads.put(name, workload(name)));
        if (!Files.isReadable(Path.of("/proc/self/stat"))) {
            throw new IOException("--peer needs Linux, because it reads the servers' CPU and memory from /proc");
        }
        List<Contender> contenders = contenders(plan, err);
        Map<String, String> facts = new LinkedHashMap<>();
        facts.put("date", LocalDate.now().toString());
        facts.put("command", "`" + plan.command() + "`");
        facts.putAll(plan.place().enter());
        contenders.forEach(it -> facts.put(it.name(), it.description()));
        if (!plan.json()) {
            out.println(BenchPage.top(contenders.stream().map(Contender::name).toList(), facts));
            out.println(
                    "\nMedians of the rounds with their 95 % interval; with fewer than six rounds, the lowest and highest value.");
            out.println("A ratio is the median of the ratios of each round.");
        }
        JsonArray measures = new JsonArray();
        for (Map.Entry<String, PeerWorkload> workload : workloads.entrySet()) {
            err.println(workload.getKey() + " …");
            List<Contender> sides = new ArrayList<>(contenders);
            if (workload.getKey().equals(STORM)) {
                sides.add(1, TailraceServer.withKeyPartitions(plan.settings()));
            }
            try (Arena arena = new Arena(sides, plan.place(), err)) {
                workload.getValue().run(arena, plan.sizes());
                if (plan.json()) {
                    measures.addAll(Report.json(arena.comparison()).getJsonArray("measures"));
                } else {
                    out.println("\n## " + workload.getKey() + "\n\n" + BenchPage.table(arena.comparison()));
                }
            }
        }
        if (plan.json()) {
            out.println(JsonObject.of("facts", facts, "measures", measures).encodePrettily());
        }
    }

    private static PeerWorkload workload(String name) {
        PeerWorkload workload = WORKLOADS.get(name);
        if (workload == null) {
            throw new IllegalArgumentException(
                    "no workload '" + name + "' with --peer; there are " + String.join(", ", names()));
        }
        return workload;
    }

    private static List<Contender> contenders(Plan plan, PrintStream err) throws IOException, InterruptedException {
        Map<String, Contender> all = new LinkedHashMap<>();
        all.put(
                "Tailrace",
                TailraceServer.contender(TailraceNode.ours(), plan.settings()).named("Tailrace"));
        for (String text : plan.peers()) {
            PeerOption peer = PeerOption.parse(text);
            String kind = peer.location().split(":", 2)[0];
            OtherServer other = OTHER_SERVERS.get(kind);
            Contender found;
            if (other == null) {
                found = TailraceServer.contender(TailraceNode.find(peer.location(), err), plan.settings());
            } else if (plan.workloads().contains(FAILOVER)) {
                throw new IllegalArgumentException(
                        "failover compares only builds of Tailrace; leave out the peer " + kind);
            } else {
                found = other.contender(program(peer.location()));
            }
            String name = peer.uniqueName(found.name(), all.keySet());
            all.put(name, found.named(name));
        }
        return List.copyOf(all.values());
    }

    /** Returns the absolute path in {@code KIND:PROGRAM}. */
    private static String program(String location) {
        String[] parts = location.split(":", 2);
        Path path = Path.of(parts[parts.length - 1]).toAbsolutePath();
        if (parts.length < 2 || !Files.isRegularFile(path) || !Files.isExecutable(path)) {
            throw new IllegalArgumentException(
                    "'" + location + "' names no executable file; give its path, as in " + parts[0] + ":./PROGRAM");
        }
        return path.toString();
    }
}
