// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import static io.tailrace.broker.registry.RegistryHttp.schema;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The registry on three processes while they hang or are killed. */
@Tag("cluster")
@RunsAlone
class SchemaFailoverIT {

    private static final int CLIENTS = 21;
    private static final int SCHEMAS = TestOptions.size(6, 100);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path dir;

    private final Map<Integer, RegistryHttp> nodes = new TreeMap<>();

    /** All ids that clients got, by the name of the schema. */
    private final Map<String, Set<Integer>> ids = new ConcurrentHashMap<>();

    @Test
    void idsStayUniqueWhileLeadersHangOrDieAndTheLastNodeStillReads() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 3)) {
            for (int node = 1; node <= 3; node++) {
                nodes.put(node, new RegistryHttp(FreePorts.one()));
                cluster.start(node, "http.port", "" + nodes.get(node).port());
            }
            cluster.eventually(() -> nodes.values().forEach(node -> node.get("/subjects")));
            assertThat(register(1, "gone")).isEqualTo(1);
            for (RegistryHttp node : nodes.values()) {
                cluster.eventually(() -> assertThat(node.get("/schemas/ids/1")).contains("gone"));
            }
            cluster.eventually(() -> {
                nodes.get(2).send("DELETE", "/subjects/gone", "");
                nodes.get(3).send("DELETE", "/subjects/gone?permanent=true", "");
                assertThat(nodes.get(1).get("/subjects?deleted=true")).isEqualTo("[]");
            });

            registerAtAFormerLeader(cluster);
            int leader = leader(cluster);
            registerWhile(() -> cluster.kill(leader));
            assertThat(ids.values()).as("all clients get one id for a schema").allMatch(same -> same.size() == 1);
            assertThat(ids.values().stream().flatMap(Set::stream))
                    .as(() -> ids + cluster.outputs())
                    .doesNotHaveDuplicates()
                    .doesNotContain(1);

            List<Integer> left =
                    nodes.keySet().stream().filter(node -> node != leader).toList();
            RegistryHttp last = nodes.get(left.getFirst());
            cluster.eventually(
                    () -> assertThat(new JsonArray(last.get("/schemas"))).hasSize(ids.size()));
            cluster.kill(left.getLast());
            ids.forEach((name, id) -> assertThat(
                            last.get("/schemas/ids/" + id.iterator().next() + "/schema"))
                    .isEqualTo(schema(name)));
            assertThat(last.get("/subjects/all0/versions")).isEqualTo("[1]");
            assertThat(ids.get("all0")).containsExactly(last.register("all0", schema("all0")));
        }
    }

    /** The leader hangs with a request in its socket. It wakes up with the old state after its successor has assigned the next id. */
    private void registerAtAFormerLeader(ClusterProcesses cluster) throws IOException {
        int former = leader(cluster);
        cluster.pause(former);
        CompletableFuture<Integer> late = CompletableFuture.supplyAsync(() -> register(former - 1, "late"));
        RegistryHttp other = nodes.get(1 + former % 3);
        cluster.eventually(() -> note("meanwhile", other.register("meanwhile", schema("meanwhile"))));
        cluster.resume(former);
        note("late", late.join());
    }

    private void note(String name, int id) {
        ids.computeIfAbsent(name, any -> ConcurrentHashMap.newKeySet()).add(id);
    }

    private static int leader(ClusterProcesses cluster) {
        AtomicInteger leader = new AtomicInteger();
        try (Admin admin = cluster.admin()) {
            cluster.eventually(() -> {
                var partition = ClusterProcesses.describe(admin, "_schemas")
                        .partitions()
                        .getFirst();
                assertThat(partition.isr()).hasSize(3);
                leader.set(partition.leader().id());
            });
        }
        return leader.get();
    }

    /** Each client registers the schemas that all register, and schemas of its own. The fault comes when a third of that is done. */
    private void registerWhile(Runnable fault) {
        AtomicInteger done = new AtomicInteger();
        try (ExecutorService threads = Executors.newFixedThreadPool(CLIENTS)) {
            IntStream.range(0, CLIENTS)
                    .mapToObj(client -> CompletableFuture.runAsync(
                            () -> IntStream.range(0, SCHEMAS).forEach(i -> {
                                String name = i % 2 == 0 ? "all" + i : "own" + client + "_" + i;
                                note(name, register(client, name));
                                if (done.incrementAndGet() == CLIENTS * SCHEMAS / 3) {
                                    fault.run();
                                }
                            }),
                            threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    /** Tries the nodes in turn, as a client with several URLs does. */
    private int register(int firstNode, String name) {
        AtomicInteger turn = new AtomicInteger(firstNode);
        return await().atMost(Duration.ofSeconds(120))
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptions()
                .until(() -> nodes.get(1 + turn.getAndIncrement() % 3).register(name, schema(name)), id -> id > 0);
    }
}
