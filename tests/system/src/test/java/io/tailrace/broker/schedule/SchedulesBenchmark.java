// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.StockClients;
import io.tailrace.client.Schedules;
import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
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
    private static final int LEAD_MS = 30_000;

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
            cluster.start(1, NodeJvm.measured(List.of("-Xmx256m")));
            StockClients clients = cluster.clients();
            try (var producer = clients.stringProducer("batch.size", "262144");
                    var consumer = clients.stringConsumer("auto.offset.reset", "earliest")) {
                consumer.assign(List.of(clients.topic("due", 1)));
                clients.topic("timers", 1, "schedule.target", "due");
                rows.add(measure(
                        "Tailrace",
                        new Node(producer, consumer),
                        cluster.pid(1),
                        () -> ScheduleKillsIT.awaitWaiting(clients.address(), WAITING)));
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
        lateness(server, "warm", STEADY, 1);
        long[] steady = lateness(server, "steady", STEADY, 1);
        long[] burst = lateness(server, "burst", BURST, 0);
        long residentKib = Long.parseLong(
                Files.readString(Path.of("/proc/" + pid + "/status")).replaceAll("(?s).*VmRSS:\\s*(\\d+).*", "$1"));
        return "| %s | %d | %d | %d | %d |"
                .formatted(name, steady[STEADY / 2], steady[STEADY * 99 / 100], burst[BURST - 1], residentKib / 1_024);
    }

    private static long[] lateness(Server server, String prefix, int count, long gapMs) throws IOException {
        long firstMs = Instant.now().plusMillis(LEAD_MS).toEpochMilli();
        server.schedule(prefix, count, i -> firstMs + gapMs * i);
        assertThat(System.currentTimeMillis())
                .as("the writes have ended before the measurement")
                .isLessThan(firstMs);
        long[] lateMs = new long[count];
        for (int received = 0; received < count; ) {
            for (String value : server.receive()) {
                lateMs[received++] = System.currentTimeMillis() - Long.parseLong(value.strip());
            }
        }
        Arrays.sort(lateMs);
        return lateMs;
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
            socket.setSoTimeout(600_000);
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
                String line = in.readLine();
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
