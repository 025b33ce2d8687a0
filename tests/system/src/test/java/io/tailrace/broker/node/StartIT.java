// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.StockClients;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The command {@code start} as a process of its own, with stock Kafka clients against it. */
@Timeout(120)
@Tag("cluster")
final class StartIT {

    private static final Pattern ADDRESS = Pattern.compile("  Kafka   (\\S+)");

    @TempDir
    Path dir;

    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void kill() {
        processes.forEach(Process::destroyForcibly);
    }

    @Test
    void servesStockClientsStopsOnSigtermAndKeepsTheRecords() throws Exception {
        Process first = start();
        String address = address(first);
        try (KafkaProducer<String, String> producer = StockClients.at(address).stringProducer()) {
            producer.send(new ProducerRecord<>("greetings", "hello")).get(30, TimeUnit.SECONDS);
        }

        first.destroy();
        assertThat(first.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(first.exitValue()).isEqualTo(128 + 15);

        Process second = start();
        try (KafkaConsumer<String, String> consumer =
                StockClients.at(address(second)).stringConsumer()) {
            TopicPartition partition = new TopicPartition("greetings", 0);
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            List<String> values = new ArrayList<>();
            while (values.isEmpty()) {
                consumer.poll(Duration.ofSeconds(1)).forEach(found -> values.add(found.value()));
            }
            assertThat(values).containsExactly("hello");
        }
    }

    /** Each component that a start uses adds to its time. */
    @Test
    void aNodeAloneReadsNoCertificatesAndKnowsNoMembership() throws Exception {
        Path used = dir.resolve("used-classes");
        address(start(List.of("-Xlog:class+init=info:file=" + used)));
        assertThat(Files.readString(used))
                .contains("Initializing 'io/tailrace/broker/Broker'")
                .doesNotContain("Initializing 'sun/security/ssl/TrustStoreManager'", "Initializing 'com/hazelcast/");
    }

    @Test
    void refusesADirectoryThatAnotherProcessHas() throws Exception {
        address(start());
        Process second = start();
        assertThat(second.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(second.exitValue()).isEqualTo(1);
        assertThat(text(second)).contains("in use by another broker").doesNotContain("\tat ");
    }

    @Test
    void refusesAnUnknownKeyAndSuggestsASimilarOne() throws Exception {
        Process process = start("--override", "listner=PLAINTEXT://localhost:1");
        assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).isEqualTo(2);
        assertThat(text(process))
                .contains("listner")
                .contains("did you mean listeners?")
                .doesNotContain("\tat ");
    }

    @Test
    void reportsOnceWhyItCannotStart() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Process process = start("--override", "http.port=" + taken.getLocalPort());
            assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(text(process).lines().filter(line -> line.contains("http.port: cannot listen on")))
                    .singleElement()
                    .asString()
                    .startsWith("tailrace: ");
        }
    }

    private Process start(String... more) throws IOException {
        return start(List.of(), more);
    }

    private Process start(List<String> flags, String... more) throws IOException {
        List<String> jvm = new ArrayList<>(List.of("-Xmx160m", "-XX:+UseSerialGC"));
        jvm.addAll(flags);
        List<String> command = NodeJvm.tailrace(jvm);
        command.addAll(List.of(
                "start",
                "--override",
                "listeners=PLAINTEXT://localhost:0",
                "--override",
                "log.dirs=" + dir.resolve("data")));
        command.addAll(List.of(more));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("TAILRACE_"));
        Process process = builder.start();
        processes.add(process);
        return process;
    }

    /** The address in the banner. If none comes, the failure has the earlier output. */
    private static String address(Process process) throws IOException {
        StringBuilder before = new StringBuilder();
        BufferedReader lines = process.inputReader(StandardCharsets.UTF_8);
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            Matcher matcher = ADDRESS.matcher(line);
            if (matcher.matches()) {
                return matcher.group(1);
            }
            before.append(line).append('\n');
        }
        throw new AssertionError("the node did not start:\n" + before);
    }

    private static String text(Process process) throws IOException {
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
}
