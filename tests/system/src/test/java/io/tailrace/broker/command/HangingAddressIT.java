// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The first address of a command accepts connections and never responds. A command that waits for its timeout closes
 * that connection, so one that is still open afterwards shows that the command has not waited.
 */
class HangingAddressIT {

    private static BrokerFixture broker;

    @BeforeAll
    static void start(@TempDir Path dir) {
        broker = BrokerFixture.start(dir);
        succeed(broker.address(), "", "topics", "create", "greetings");
        succeed(broker.address(), "hello\n", "produce", "greetings");
        // Load the group coordinator and the registry now, so that the commands below end before any timeout.
        succeed(broker.address(), "", "consume", "greetings", "--group", "first", "-n", "1");
        succeed(broker.address(), "", "schemas", "--registry", broker.web());
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Test
    void nodesUsesTheNextBroker() throws IOException {
        try (ServerSocket hanging = listen()) {
            assertThat(succeed(address(hanging) + "," + broker.address(), "", "nodes"))
                    .hasSize(2);
            assertStillWaiting(hanging);
        }
    }

    @Test
    void aGroupConsumerUsesTheNextBroker() throws IOException {
        try (ServerSocket hanging = listen()) {
            String servers = address(hanging) + "," + broker.address();
            assertThat(succeed(servers, "", "consume", "greetings", "--group", "second", "-n", "1"))
                    .containsExactly("hello");
            assertStillWaiting(hanging);
        }
    }

    @Test
    void schemasUsesTheNextRegistry() throws IOException {
        try (ServerSocket hanging = listen()) {
            succeed(broker.address(), "", "schemas", "--registry", "http://" + address(hanging) + "," + broker.web());
            assertStillWaiting(hanging);
        }
    }

    @Test
    void reportsTheFirstAddressIfAllFail() throws IOException {
        String first = "127.0.0.1:" + FreePorts.one();
        TypedLine line = TypedLine.run(first + ",127.0.0.1:" + FreePorts.one(), new byte[0], "nodes");
        assertThat(line.code()).isOne();
        assertThat(line.complaints()).contains("nothing listens on " + first);
    }

    private static ServerSocket listen() throws IOException {
        return new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    }

    private static String address(ServerSocket server) {
        return "127.0.0.1:" + server.getLocalPort();
    }

    private static List<String> succeed(String servers, String input, String... words) {
        TypedLine line = TypedLine.run(servers, input.getBytes(StandardCharsets.UTF_8), words);
        assertThat(line.code()).as(line.complaints()).isZero();
        return line.lines();
    }

    private static void assertStillWaiting(ServerSocket hanging) throws IOException {
        try (Socket first = hanging.accept()) {
            first.setSoTimeout(200);
            assertThatThrownBy(() -> first.getInputStream().readAllBytes())
                    .as("the command has not waited for the timeout of this connection")
                    .isInstanceOf(SocketTimeoutException.class);
        }
    }
}
