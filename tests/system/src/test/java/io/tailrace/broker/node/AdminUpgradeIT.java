// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.chaos.EarlierRelease;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.support.Command;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 runs the previous release. Commands of both releases and the admin routes of both nodes report on both. */
@Tag("cluster")
@Timeout(900)
@EnabledIf(TestOptions.HAS_EARLIER)
final class AdminUpgradeIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final int[] ports = {FreePorts.one(), FreePorts.one()};

    @Test
    void eachNodeReportsOnTheOther(@TempDir Path dir) throws Exception {
        List<String> earlier = EarlierRelease.command(TestOptions.upgradedJar(), dir);
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 2);
                BrokerFixture source = BrokerFixture.start(dir.resolve("source"));
                Admin admin = cluster.admin()) {
            cluster.start(1, earlier, "http.port", Integer.toString(ports[0]));
            cluster.start(2, "http.port", Integer.toString(ports[1]));
            cluster.awaitServing();
            StockClients.createTopics(admin, new NewTopic("rows", 1, (short) 2));
            StockClients.createTopics(
                    admin,
                    new NewTopic("later", Map.of(0, List.of(1), 1, List.of(2)))
                            .configs(Map.of("schedule.target", "rows")),
                    view(1),
                    view(2));
            run(source.address(), "topics create moved");
            run(cluster.address(1), "mirror " + source.address());

            for (int node = 1; node <= 2; node++) {
                String server = cluster.address(node);
                int port = ports[node - 1];
                cluster.eventually(TIMEOUT, () -> {
                    assertThat(run(server, "status")).contains("2 of 2 responding");
                    assertThat(run(server, "events")).isNotEmpty();
                    assertThat(run(server, "views"))
                            .containsPattern("view1 .*current")
                            .containsPattern("view2 .*current");
                    assertThat(run(server, "mirror status")).containsPattern("moved +following +\\d+ +0");
                    assertThat(run(server, "mirror switch --dry-run --quiet-ms 1"))
                            .isNotEmpty();
                    assertThat(get(port, "events").getJsonArray("missing")).isEmpty();
                    assertThat(get(port, "tiering").getJsonArray("problems")).isEmpty();
                    assertThat(get(port, "topics/later/schedules").getString("target"))
                            .isEqualTo("rows");
                });
            }

            List<String> status = new ArrayList<>(earlier);
            status.addAll(List.of("status", "--server", cluster.address(2)));
            cluster.eventually(
                    TIMEOUT,
                    () -> Command.of(status.toArray(String[]::new)).run().assertSuccess());

            // The chart's hook applies its file with the new command while the first pods still run the previous
            // release.
            Path file = Files.writeString(
                    dir.resolve("cluster.yaml"), "owner: helm\ntopics:\n  applied: { partitions: 1 }\n");
            run(cluster.address(1), "apply " + file);
            assertThat(admin.listTopics().names().get()).contains("applied");
        }
    }

    private static NewTopic view(int leader) {
        return new NewTopic("view" + leader, Map.of(0, List.of(leader)))
                .configs(Map.of(ViewDefinition.SOURCE, "rows", ViewDefinition.COLUMNS, "id"));
    }

    private static String run(String server, String words) {
        TypedLine line = TypedLine.run(server, new byte[0], words.split(" "));
        assertThat(line.code()).as("%s: %s", words, line).isZero();
        return String.join("\n", line.lines());
    }

    private static JsonObject get(int port, String path) throws Exception {
        try (HttpClient http = HttpClient.newHttpClient()) {
            HttpResponse<String> response = http.send(
                    HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v1/admin/" + path))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
            return new JsonObject(response.body());
        }
    }
}
