// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.support.Golden;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The table of APIs in the documentation matches the APIs that a running node advertises. */
@Tag("slow")
final class ApiTableTest {

    /** Length, key 18, version 0, correlation id 1, no client id. */
    private static final byte[] API_VERSIONS = {0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, -1, -1};

    @TempDir
    Path dir;

    @Test
    void documentationListsTheApisThatANodeAdvertises() throws Exception {
        Broker broker = Broker.start(
                        BrokerConfig.of(Map.of("listeners", "PLAINTEXT://127.0.0.1:0", "log.dirs", dir.toString())))
                .toCompletionStage()
                .toCompletableFuture()
                .get();
        try {
            int port = broker.ports().getOrDefault("PLAINTEXT", 0);
            ApiVersionsResponseData fresh = ask(port);
            subscribeToMetricsOfClients(port);
            ApiVersionsResponseData told = ask(port);
            Golden.assertFile("docs/generated/apis.md", page(told));
            assertThat(told.apiKeys())
                    .as("a fresh node does not ask clients for metrics")
                    .hasSize(fresh.apiKeys().size() + 2);
            assertThat(fresh.apiKeys().find(ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS.id))
                    .isNull();
            assertThat(fresh.apiKeys().find(ApiKeys.PUSH_TELEMETRY.id)).isNull();
        } finally {
            broker.stop().toCompletionStage().toCompletableFuture().get();
        }
    }

    private static void subscribeToMetricsOfClients(int port) throws Exception {
        ConfigResource subscription = new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "all");
        AlterConfigOp interval = new AlterConfigOp(new ConfigEntry("interval.ms", "1000"), AlterConfigOp.OpType.SET);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port))) {
            admin.incrementalAlterConfigs(Map.of(subscription, List.of(interval)))
                    .all()
                    .get(60, TimeUnit.SECONDS);
        }
    }

    private static String page(ApiVersionsResponseData told) {
        String head =
                """
                # Kafka APIs

                Made by `ApiTableTest` from the response of a node to `ApiVersions`; do not edit.

                | key | API | versions |
                |---:|---|---|
                """;
        return told.apiKeys().stream().map(ApiTableTest::row).collect(Collectors.joining("", head, ""));
    }

    private static String row(ApiVersion api) {
        return "| " + api.apiKey() + " | " + ApiKeys.forId(api.apiKey()).name + " | " + api.minVersion() + " to "
                + api.maxVersion() + " |\n";
    }

    private static ApiVersionsResponseData ask(int port) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream().write(API_VERSIONS);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            ByteBuffer frame = ByteBuffer.wrap(in.readNBytes(in.readInt()));
            assertThat(frame.getInt()).isEqualTo(1);
            return new ApiVersionsResponseData(new ByteBufferAccessor(frame), (short) 0);
        }
    }
}
