// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tailrace.bench.Clients;
import io.tailrace.bench.Measure;
import io.tailrace.bench.ProcessStats;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Measures the gateway's delivery of records to many WebSocket clients. Depending on the scenario, each record goes to
 * the one client that has subscribed to its key, or to all clients.
 *
 * <p>It reports deliveries per CPU second of the broker, which does not depend on other load on the machine. Much of
 * that CPU is spent on storing the records. So the same records are written again without subscribers, and the
 * difference is reported as the gateway's cost. That difference is exact only with a linger time; without one, the
 * number of produce requests depends on how busy the machine is.
 */
final class FanOut implements GatewayBench.Scenario {

    enum Kind {
        /** Records of 512 bytes; client n subscribes to key n with a filter. */
        ONE_KEY_EACH,

        /**
         * Each client subscribes to its own key, but every tenth client grants no flow-control credit, and so receives
         * nothing.
         */
        ONE_KEY_EACH_SOME_WITHOUT_CREDIT,

        /** Each client has an access token that restricts it to its own key, instead of a filter. */
        ONE_TOKEN_EACH,

        /** Every client receives every record. Four records of 1 KiB are written per second. */
        EVERYTHING_TO_ALL,

        /** Every client receives every record, and all clients subscribe with the same key filter. */
        EVERYTHING_BY_ONE_FILTER,

        /** A few clients get a stream of 512-byte records, in binary messages. */
        STREAM_OF_RECORDS,

        /** A few clients receive whole record batches, in the format in which the log stores them. */
        STREAM_OF_BATCHES;

        boolean isKeyed() {
            return this == ONE_KEY_EACH || this == ONE_KEY_EACH_SOME_WITHOUT_CREDIT || this == ONE_TOKEN_EACH;
        }

        @Nullable
        String binary() {
            return this == STREAM_OF_RECORDS ? "records" : this == STREAM_OF_BATCHES ? "batches" : null;
        }
    }

    private static final int PARTITIONS = 4;
    private static final int STREAM_CLIENTS = 10;

    /**
     * The minimum warm-up time. The clients need it until their code is JIT-compiled and they keep up with the records.
     */
    private static final long WARM_MS = 5_000;

    private static final long UNLIMITED_CREDIT = 1L << 40;

    private final String name;
    private final Kind kind;

    FanOut(String name, Kind kind) {
        this.name = name;
        this.kind = kind;
    }

    /** The deliveries during a measurement, and the broker's resource usage before and after it. */
    private record Seen(long deliveries, long bytes, double tookS, Optional<Used> before, Optional<Used> after) {}

    /** The broker's cumulative resource usage at one moment. */
    private record Used(ProcessStats process, ThreadTimes threads) {
        static Optional<Used> of(GatewayBench.Plan plan) {
            return plan.broker().pid().map(pid -> new Used(ProcessStats.read(pid), ThreadTimes.read(pid)));
        }
    }

    @Override
    public List<Measure> run(GatewayBench.Plan plan) throws Exception {
        boolean keyed = kind.isKeyed();
        String topic = Clients.createTopic(plan.broker(), keyed ? PARTITIONS : 1, Map.of());
        Latency latency = new Latency();
        Load.Shape shape = kind == Kind.EVERYTHING_TO_ALL || kind == Kind.EVERYTHING_BY_ONE_FILTER
                ? new Load.Shape(1024, kind == Kind.EVERYTHING_TO_ALL ? 0 : 1, 4, 0)
                : new Load.Shape(512, keyed ? plan.clients() : 0, plan.ratePerS(), plan.lingerMs());
        try {
            Seen seen = measureDeliveries(plan, topic, shape, latency);
            List<Measure> found = new ArrayList<>();
            found.add(new Measure(name + ".clients", clients(plan), "count"));
            found.add(new Measure(name + ".deliveries", seen.deliveries / seen.tookS, "1/s"));
            found.add(new Measure(name + ".bytes_of_a_delivery", (double) seen.bytes / seen.deliveries, "bytes"));
            found.addAll(latency.measures(name + ".latency"));
            if (seen.before.isPresent() && seen.after.isPresent()) {
                found.addAll(cpu(seen, seen.before.get(), seen.after.get(), coresOfWriting(plan, topic, shape)));
            }
            return found;
        } finally {
            Clients.deleteTopic(plan.broker(), topic);
        }
    }

    private int clients(GatewayBench.Plan plan) {
        return kind.binary() == null ? plan.clients() : Math.min(STREAM_CLIENTS, plan.clients());
    }

    /** Creates an access token for each client, which allows it to read only its own key with this suffix. */
    static List<String> tokens(GatewayBench.Plan plan, int clients, String suffix)
            throws IOException, InterruptedException {
        List<String> tokens = new ArrayList<>(clients);
        HttpClient http = HttpClient.newHttpClient();
        for (int client = 0; client < clients; client++) {
            String wish = "{\"seconds\":86400,\"topics\":[\"*\"],\"access\":\"read\",\"keys\":[\""
                    + new String(Load.key(client), US_ASCII) + suffix + "\"]}";
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + plan.http() + "/v1/tokens"))
                    .header("content-type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(wish))
                    .build();
            HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
            tokens.add(new JsonObject(answer.body()).getString("token"));
        }
        return tokens;
    }

    private Seen measureDeliveries(GatewayBench.Plan plan, String topic, Load.Shape shape, Latency latency)
            throws IOException, InterruptedException {
        boolean keyed = kind.isKeyed();
        int clients = clients(plan);
        int starved = kind == Kind.ONE_KEY_EACH_SOME_WITHOUT_CREDIT ? clients / 10 : 0;
        try (Fleet fleet = new Fleet(plan.http(), clients, plan.compress())) {
            Client.Request request = new Client.Request(
                    topic,
                    keyed,
                    UNLIMITED_CREDIT,
                    false,
                    kind.binary(),
                    kind == Kind.ONE_TOKEN_EACH ? tokens(plan, clients, "") : null,
                    kind == Kind.EVERYTHING_BY_ONE_FILTER ? "k" : null);
            fleet.open(clients - starved, request, latency::add);
            fleet.open(starved, new Client.Request(topic, keyed, 0, false), latency::add);
            // Collect garbage now. Otherwise this process would pause during the measurement, and the pauses would
            // count as the broker's latency.
            System.gc();
            try (Load load = new Load(plan.broker().bootstrap(), topic, shape)) {
                Thread.sleep(Math.max(WARM_MS, plan.seconds() * 250L));
                latency.count(true);
                Optional<Used> before = Used.of(plan);
                long receivedBefore = fleet.sum(Client::received);
                long bytesBefore = fleet.bytes();
                long startNs = System.nanoTime();
                Thread.sleep(plan.seconds() * 1000L);
                double tookS = (System.nanoTime() - startNs) / 1e9;
                long deliveries = fleet.sum(Client::received) - receivedBefore;
                long bytes = fleet.bytes() - bytesBefore;
                Optional<Used> after = Used.of(plan);
                latency.count(false);
                long sent = load.finish();
                Check.complete(fleet, keyed ? clients : 0, clients - starved, sent);
                return new Seen(deliveries, bytes, tookS, before, after);
            }
        }
    }

    /**
     * Returns the broker's CPU measures. The gateway's part is the total minus the cost of storing the records; it is
     * omitted if it is too small to tell from noise.
     */
    private List<Measure> cpu(Seen seen, Used before, Used after, double writingCores) {
        double cpuS = after.process.cpuS() - before.process.cpuS();
        double busyS = after.process.busyS() - before.process.busyS();
        double gatewayS = busyS - writingCores * seen.tookS;
        List<Measure> found = new ArrayList<>();
        found.add(new Measure(name + ".deliveries_per_cpu_s", seen.deliveries / cpuS, "1/s"));
        found.add(new Measure(name + ".deliveries_per_cpu_s_without_jit", seen.deliveries / busyS, "1/s"));
        if (gatewayS > busyS / 5) {
            found.add(new Measure(name + ".deliveries_per_gateway_cpu_s", seen.deliveries / gatewayS, "1/s"));
        }
        found.add(new Measure(name + ".cpu", 100 * cpuS / seen.tookS, "% of a core"));
        found.addAll(after.threads.since(before.threads, seen.tookS, name + ".cpu"));
        found.add(new Measure(name + ".cpu_of_writing", 100 * writingCores, "% of a core"));
        found.add(new Measure(name + ".resident", after.process.residentBytes() / 1048576.0, "MiB"));
        return found;
    }

    /**
     * Measures how many cores the warm broker uses to store the same records without subscribers, not counting JIT
     * compilation.
     */
    private static double coresOfWriting(GatewayBench.Plan plan, String topic, Load.Shape shape)
            throws InterruptedException {
        try (Load load = new Load(plan.broker().bootstrap(), topic, shape)) {
            Thread.sleep(plan.seconds() * 250L);
            double before = plan.broker().stats().orElseThrow().busyS();
            long startNs = System.nanoTime();
            Thread.sleep(plan.seconds() * 500L);
            double busyS = plan.broker().stats().orElseThrow().busyS() - before;
            double tookS = (System.nanoTime() - startNs) / 1e9;
            load.finish();
            return busyS / tookS;
        }
    }
}
