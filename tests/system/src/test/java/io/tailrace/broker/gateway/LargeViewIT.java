// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeProcess;
import io.tailrace.broker.StockClients;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.tailrace.support.TestOptions;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node with the chart's default memory serves a window to each tenant of a view. The full size is 5,000 tenants with 2,000 rows each.
 * As root on Linux, that size runs in a cgroup, which also limits the page cache.
 */
@Tag("cluster")
@Timeout(3600)
final class LargeViewIT {

    private static final int TENANTS = TestOptions.size(40, 5_000);
    private static final int ROWS_EACH = TestOptions.size(150, 2_000);
    private static final int LIMIT = 50;

    /** More than the spares of a window, so that each must ask the store again. */
    private static final int CLOSED_EACH = 15;

    static final long CHART_BYTES = 1L << 30;

    @Test
    void everyTenantGetsItsWindowAndItsChanges(@TempDir Path dir) throws Exception {
        int port = FreePorts.one();
        List<String> jvm = new ArrayList<>(List.of("-Xmx256m", "-XX:MaxDirectMemorySize=384m", "-XX:+UseSerialGC"));
        if (!TestOptions.isFull()) {
            jvm.add("-XX:TieredStopAtLevel=1");
        }
        List<Socket> sockets = new ArrayList<>();
        try (Cgroup group = TestOptions.isFull() && OS.LINUX.isCurrentOs() && Cgroup.isAvailable("memory")
                        ? Cgroup.create("memory")
                        : null;
                NodeProcess node = NodeProcess.start(limitedBy(group), dir, jvm, "http.port", "" + port);
                KafkaProducer<String, String> producer = StockClients.at(node.address())
                        .stringProducer("batch.size", "200000", "compression.type", "lz4")) {
            StockClients clients = StockClients.at(node.address());
            clients.topic("source", 1);
            write(producer, 0, ROWS_EACH, "open");
            report("written", node, port);
            clients.topic(
                    "tickets",
                    1,
                    "view.source",
                    "source",
                    "view.by",
                    "tenant",
                    "view.columns",
                    "id,status,title,updated_at");
            URI address = URI.create("ws://127.0.0.1:" + port + "/v1/socket");
            try (Socket socket = Socket.open(Http.CLIENT, address)) {
                open(socket, 0).await("live", ROWS_EACH, newest(0, ROWS_EACH)); // It follows the build.
            }
            report("built", node, port);

            List<ShownTable> pages = new ArrayList<>();
            for (int tenant = 0; tenant < TENANTS; tenant++) {
                sockets.add(Socket.open(Http.CLIENT, address));
                pages.add(open(sockets.getLast(), tenant));
            }
            awaitAll(pages, ROWS_EACH);
            report("opened", node, port);

            write(producer, ROWS_EACH - CLOSED_EACH, ROWS_EACH, "closed");
            awaitAll(pages, ROWS_EACH - CLOSED_EACH);
            report("changed", node, port);
        } finally {
            sockets.forEach(Socket::close);
        }
    }

    /** Returns a command that runs its arguments with the chart's memory limit; empty without a group. */
    static List<String> limitedBy(Cgroup group) throws Exception {
        if (group == null) {
            return List.of();
        }
        Files.writeString(group.file("memory.max", "memory.limit_in_bytes"), Long.toString(CHART_BYTES));
        System.out.println("the node runs in " + group.folder());
        return List.of(
                "sh",
                "-c",
                "echo $$ > \"$0\" && exec \"$@\"",
                group.file("cgroup.procs").toString());
    }

    private static ShownTable open(Socket socket, int tenant) {
        socket.send("{\"type\":\"hello\"}");
        return ShownTable.of(
                socket,
                "tickets",
                ",'filter':{'keyPrefix':'" + tenant
                        + "/','json':{'status':'open'}},'orderBy':'-updated_at','total':true,'limit':" + LIMIT);
    }

    /** The tenants' rows alternate, as in a table with serial ids. */
    private static void write(KafkaProducer<String, String> producer, int fromRow, int untilRow, String status) {
        for (int id = fromRow * TENANTS; id < untilRow * TENANTS; id++) {
            String row = "{\"id\":" + id + ",\"tenant\":" + id % TENANTS + ",\"status\":\"" + status
                    + "\",\"title\":\"The printer on floor " + Long.toHexString(id * 0x9E3779B97F4A7C15L)
                    + " is out of paper\",\"updated_at\":\"" + Instant.ofEpochSecond(1_700_000_000L + id) + "\"}";
            var unused = producer.send(new ProducerRecord<>("source", "" + id, row));
        }
        producer.flush();
    }

    private static void awaitAll(List<ShownTable> pages, int openRows) throws Exception {
        for (int tenant = 0; tenant < TENANTS; tenant++) {
            pages.get(tenant).await("live", openRows, newest(tenant, openRows));
        }
    }

    private static List<String> newest(int tenant, int openRows) {
        return IntStream.rangeClosed(1, LIMIT)
                .mapToObj(it -> tenant + "/" + ((openRows - it) * TENANTS + tenant))
                .toList();
    }

    private static void report(String stage, NodeProcess node, int port) throws Exception {
        System.out.printf(
                "%s at %s: %d MiB resident, %s of CPU, %s%n",
                stage,
                Instant.now(),
                node.residentBytes() >> 20,
                ProcessHandle.of(node.pid())
                        .flatMap(it -> it.info().totalCpuDuration())
                        .orElse(null),
                Http.get("http://127.0.0.1:" + port + "/metrics")
                        .body()
                        .lines()
                        .filter(it -> it.matches("tailrace_(memory_.*browsers|stores_|view_rows).*"))
                        .toList());
        assertThat(node.residentBytes()).isLessThan(CHART_BYTES);
    }
}
