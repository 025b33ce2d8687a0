// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.bench.LiveHeap;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.StockClients;
import io.tailrace.client.Schedules;
import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Golden;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints how late a consumer gets scheduled records from one node, and from the NATS server that the variable
 * {@code NATS} names. A million records wait meanwhile.
 */
@RunsAlone
@Timeout(3_600)
final class SchedulesBenchmark {
    private static final int WAITING = 1_000_000;
    private static final int STEADY = 30_000;
    private static final int BURST = 100_000;

    /** All records of a phase must be written in this time before the first is due. */
    private static final int LEAD_MS = 15_000;

    /** A phase ends this long after its last record was due. */
    private static final int MAX_LATENESS_MS = 60_000;

    private static final int VALUE_BYTES = 100;

    private interface Server {
        /** Returns when all records are acknowledged. The value of each is its due time. */
        void schedule(String prefix, int count, IntToLongFunction dueMs) throws IOException;

        /** Waits for delivered values. */
        List<String> receive() throws IOException;
    }

    @Test
    void printsTheLateness(@TempDir Path dir) throws Exception {
        List<String> rows = new ArrayList<>(List.of(
                "| with %,d waiting | p50 at 1,000 a second, ms | p99, ms | last of %,d that are due together, ms | resident MiB |"
                        .formatted(WAITING, BURST),
                "|---|---|---|---|---|"));
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 1)) {
            cluster.start(1, NodeJvm.measured(List.of("@" + Golden.REPOSITORY.resolve("bin/jvm/broker"), "-Xmx256m")));
            StockClients clients = cluster.clients();
            try (var producer = clients.stringProducer("batch.size", "262144");
                    var consumer = clients.stringConsumer("auto.offset.reset", "earliest")) {
                consumer.assign(List.of(clients.topic("due", 1)));
                clients.topic("timers", 1, "schedule.target", "due");
                Node node = new Node(producer, consumer);
                long emptyKib = liveHeapKib(cluster.pid(1));
                rows.add(measure(
                        "Tailrace",
                        node,
                        cluster.pid(1),
                        () -> ScheduleKillsIT.awaitWaiting(clients.address(), WAITING)));
                System.out.println(rows.getLast());
                System.out.println("live heap, KiB: " + emptyKib + " empty, " + liveHeapKib(cluster.pid(1)) + " now");
                measureOtherProducer(clients, node);
            }
        }
        try {
            if (System.getenv("NATS") != null) {
                rows.add(measureNats(System.getenv("NATS"), dir));
            }
        } finally {
            rows.forEach(System.out::println);
        }
    }

    private static long liveHeapKib(long pid) throws Exception {
        return LiveHeap.bytes(pid).orElseThrow() / 1_024;
    }

    /** Prints the latency of 200 writes a second to another topic, before and during a further burst. */
    private static void measureOtherProducer(StockClients clients, Node node) throws IOException {
        clients.topic("other", 1);
        NavigableMap<Long, Long> microsBySendMs = new ConcurrentSkipListMap<>();
        long dueMs;
        long endMs;
        try (var other = clients.stringProducer("linger.ms", "0");
                var timer = Executors.newSingleThreadScheduledExecutor()) {
            Runnable send = () -> {
                long sendMs = System.currentTimeMillis();
                long startNanos = System.nanoTime();
                var unused = other.send(
                        new ProducerRecord<>("other", "v"),
                        (written, error) -> microsBySendMs.put(
                                sendMs, error == null ? (System.nanoTime() - startNanos) / 1_000 : Long.MAX_VALUE));
            };
            var sending = timer.scheduleAtFixedRate(send, 0, 5, TimeUnit.MILLISECONDS);
            long burstMs = lateness(node, "again", BURST, 0)[BURST - 1];
            endMs = System.currentTimeMillis();
            dueMs = endMs - burstMs;
            assertThat(sending.cancel(false)).isTrue();
        }
        System.out.printf(
                "p99 of another producer, microseconds: %d before a burst, %d during its %d ms%n",
                p99(microsBySendMs.subMap(dueMs - LEAD_MS / 2, dueMs - 100)),
                p99(microsBySendMs.subMap(dueMs, endMs)),
                endMs - dueMs);
    }

    private static long p99(Map<Long, Long> samples) {
        return samples.values().stream().sorted().toList().get(samples.size() * 99 / 100);
    }

    private static String measureNats(String program, Path dir) throws Exception {
        int port = FreePorts.one();
        Path log = dir.resolve("nats.log");
        Process process = Command.of(
                        program, "-a", "127.0.0.1", "-p", Integer.toString(port), "-js", "-sd", dir.toString())
                .start(log);
        try {
            Eventually.until(() -> Files.readString(log).contains("Server is ready"));
            try (Socket socket = new Socket("127.0.0.1", port)) {
                return measure("NATS", new Nats(socket), process.pid(), () -> {});
            }
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    private static String measure(String name, Server server, long pid, Runnable awaitLoaded) throws IOException {
        long tomorrowMs = Instant.now().plus(Duration.ofDays(1)).toEpochMilli();
        server.schedule("waiting", WAITING, i -> tomorrowMs + 1_000L * i);
        awaitLoaded.run();
        assertThat(lateness(server, "warm", STEADY, 1).length).isEqualTo(STEADY);
        long[] steady = lateness(server, "steady", STEADY, 1);
        assertThat(steady.length).isEqualTo(STEADY);
        long[] burst = lateness(server, "burst", BURST, 0);
        long residentKib = Long.parseLong(
                Files.readString(Path.of("/proc/" + pid + "/status")).replaceAll("(?s).*VmRSS:\\s*(\\d+).*", "$1"));
        return "| %s | %d | %d | %s | %d |"
                .formatted(
                        name,
                        steady[STEADY / 2],
                        steady[STEADY * 99 / 100],
                        burst.length == BURST ? burst[BURST - 1] : "only " + burst.length + " after " + MAX_LATENESS_MS,
                        residentKib / 1_024);
    }

    /** Returns the lateness of the records that have arrived, in ascending order. */
    private static long[] lateness(Server server, String prefix, int count, long gapMs) throws IOException {
        long firstMs = Instant.now().plusMillis(LEAD_MS).toEpochMilli();
        server.schedule(prefix, count, i -> firstMs + gapMs * i);
        assertThat(System.currentTimeMillis())
                .as("the writes have ended before the measurement")
                .isLessThan(firstMs);
        long[] lateMs = new long[count];
        int received = 0;
        while (received < count && System.currentTimeMillis() - firstMs < gapMs * count + MAX_LATENESS_MS) {
            for (String value : server.receive()) {
                lateMs[received++] = System.currentTimeMillis() - Long.parseLong(value.strip());
            }
        }
        long[] sorted = Arrays.stream(lateMs, 0, received).sorted().toArray();
        System.out.println(prefix + ": " + received + " of " + count + " records arrived; lateness in ms: "
                + Arrays.stream(sorted).summaryStatistics());
        return sorted;
    }

    private static String value(long dueMs) {
        return (dueMs + " ".repeat(VALUE_BYTES)).substring(0, VALUE_BYTES);
    }

    private record Node(KafkaProducer<String, String> producer, KafkaConsumer<String, String> consumer)
            implements Server {
        @Override
        public void schedule(String prefix, int count, IntToLongFunction dueMs) {
            ScheduleKillsIT.send(
                    producer,
                    count,
                    i -> Schedules.at(
                            Instant.ofEpochMilli(dueMs.applyAsLong(i)),
                            new ProducerRecord<>("timers", prefix + i, value(dueMs.applyAsLong(i)))));
        }

        @Override
        public List<String> receive() {
            List<String> values = new ArrayList<>();
            consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            return values;
        }
    }

    /** One stream in files, with a subject for each schedule, and a push consumer without acknowledgements. */
    private static final class Nats implements Server {
        private static final int WINDOW = 1_000;

        private final BufferedReader in;
        private final Writer out;

        Nats(Socket socket) throws IOException {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(LEAD_MS + MAX_LATENESS_MS);
            in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            out = new BufferedWriter(new OutputStreamWriter(socket.getOutputStream(), UTF_8));
            out.write("CONNECT {\"verbose\":false,\"headers\":true}\r\nSUB inbox 1\r\n");
            call(
                    "STREAM.CREATE.bench",
                    "{'name':'bench','subjects':['timers.*','due'],'storage':'file','allow_msg_schedules':true}");
            call(
                    "CONSUMER.CREATE.bench",
                    "{'stream_name':'bench','config':{'deliver_subject':'inbox','filter_subject':'due','ack_policy':'none'}}");
        }

        private void call(String api, String json) throws IOException {
            out.write("PUB $JS.API." + api + " inbox " + json.length() + "\r\n" + json.replace('\'', '"') + "\r\n");
            awaitReplies(1);
        }

        private void awaitReplies(int count) throws IOException {
            out.flush();
            for (int i = 0; i < count; i++) {
                assertThat(receive().getFirst()).startsWith("{").doesNotContain("\"error\"");
            }
        }

        @Override
        public void schedule(String prefix, int count, IntToLongFunction dueMs) throws IOException {
            for (int i = 0; i < count; i++) {
                String headers = "NATS/1.0\r\nNats-Schedule: @at " + Instant.ofEpochMilli(dueMs.applyAsLong(i))
                        + "\r\nNats-Schedule-Target: due\r\n\r\n";
                out.write("HPUB timers." + prefix + i + " inbox " + headers.length() + " "
                        + (headers.length() + VALUE_BYTES) + "\r\n" + headers + value(dueMs.applyAsLong(i)) + "\r\n");
                if (i % WINDOW == WINDOW - 1 || i == count - 1) {
                    awaitReplies(i % WINDOW + 1);
                }
            }
        }

        @Override
        public List<String> receive() throws IOException {
            while (true) {
                String line;
                try {
                    line = in.readLine();
                } catch (SocketTimeoutException silent) {
                    return List.of();
                }
                if (line == null || line.startsWith("-ERR")) {
                    throw new IOException("NATS has ended the connection: " + line);
                } else if (line.equals("PING")) {
                    out.write("PONG\r\n");
                    out.flush();
                } else if (line.startsWith("MSG ") || line.isEmpty()) { // an empty line ends the headers
                    return List.of(in.readLine());
                }
            }
        }
    }
}
