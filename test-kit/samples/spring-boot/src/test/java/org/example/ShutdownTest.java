// SPDX-License-Identifier: Apache-2.0
package org.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.client.TailraceClient;
import io.tailrace.testing.RunningNode;
import io.tailrace.testing.TailraceExtension;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs the application in a process of its own, and stops it as an orchestrator does. */
@ExtendWith(TailraceExtension.class)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no SIGTERM")
class ShutdownTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @Test
    void sigtermLetsWorkFinishAndCommitAndARestartRepeatsNothing(
            RunningNode node, TailraceClient client, @TempDir Path dir) throws Exception {
        client.admin().createTopic("orders", 1).await().atMost(TIMEOUT);
        client.admin().createTopic("bills", 1).await().atMost(TIMEOUT);

        try (Application first = Application.start(node, dir.resolve("first.log"))) {
            first.order("ada");
            first.awaitLine("charging ada");
            first.terminate();
            assertThat(first.log()).contains("processing billing has finished");
            assertThat(first.warnings()).isEmpty();
        }
        assertThat(client.admin().committed("billing").await().atMost(TIMEOUT))
                .containsEntry(new TopicPartition("orders", 0), 1L);
        assertThat(client.admin().group("billing").await().atMost(TIMEOUT).members())
                .isEmpty();

        try (Application second = Application.start(node, dir.resolve("second.log"))) {
            second.order("bo");
            await().atMost(TIMEOUT).until(() -> second.get("/bills").contains("bo"));
            assertThat(second.get("/bills"))
                    .isEqualTo("[{\"customer\":\"ada\",\"cents\":150},{\"customer\":\"bo\",\"cents\":150}]");
            assertThat(second.get("/actuator/health/tailrace")).contains("\"status\":\"UP\"");
            assertThat(second.get("/actuator/metrics/tailrace.client.send")).contains("bills", "orders");
            await().atMost(TIMEOUT).until(() -> second.get("/actuator/metrics").contains("tailrace.client.lag"));
            second.terminate();
            assertThat(second.log()).doesNotContain("charging ada");
            assertThat(second.warnings()).isEmpty();
        }
    }

    private record Application(Process process, Path output) implements AutoCloseable {

        static Application start(RunningNode node, Path output) throws IOException {
            ProcessBuilder java = new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    System.getProperty("java.class.path"),
                    BillingApplication.class.getName(),
                    "--tailrace.bootstrap-servers=" + node.address(),
                    "--server.address=127.0.0.1",
                    "--server.port=0",
                    "--logging.level.root=info",
                    "--management.endpoint.health.show-details=always",
                    "--management.endpoints.web.exposure.include=health,metrics");
            return new Application(
                    java.redirectErrorStream(true).redirectOutput(output.toFile()).start(), output);
        }

        String log() throws IOException {
            return new String(Files.readAllBytes(output), UTF_8);
        }

        /** Leaves out Vert.x' reports of slow event loops, which class loading causes on an overloaded machine. */
        List<String> warnings() throws IOException {
            return log().lines()
                    .filter(line -> line.matches(".* (WARN|ERROR) .*") && !line.contains("BlockedThreadChecker"))
                    .toList();
        }

        Matcher awaitLine(String regex) throws IOException {
            Pattern line = Pattern.compile(regex);
            await().atMost(TIMEOUT).until(() -> line.matcher(log()).find() || !process.isAlive());
            Matcher found = line.matcher(log());
            assertThat(found.find()).as(log()).isTrue();
            return found;
        }

        void order(String customer) throws Exception {
            send(request("/orders")
                    .header("Content-Type", "application/json")
                    .POST(BodyPublishers.ofString("{\"customer\":\"" + customer + "\",\"apples\":3}")));
        }

        String get(String path) throws Exception {
            return send(request(path));
        }

        private HttpRequest.Builder request(String path) throws IOException {
            String port = awaitLine("Netty started on port (\\d+)").group(1);
            return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                    .timeout(TIMEOUT);
        }

        private String send(HttpRequest.Builder request) throws Exception {
            HttpResponse<String> response = HTTP.send(request.build(), BodyHandlers.ofString());
            assertThat(response.statusCode()).as(response.body() + log()).isEqualTo(200);
            return response.body();
        }

        void terminate() throws Exception {
            process.destroy();
            assertThat(process.waitFor(3, MINUTES)).as(log()).isTrue();
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }
}
