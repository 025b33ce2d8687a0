// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.broker.StockClients.addUser;
import static io.tailrace.broker.gateway.TokenIssuer.hello;
import static io.tailrace.broker.gateway.TokenIssuer.send;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** After a login to the console, a browser adds that password to the requests of a page that has a token. */
final class CachedPasswordIT {

    private static final String PASSWORD = "Basic " + Base64.getEncoder().encodeToString("ada:secret".getBytes(UTF_8));

    @TempDir
    static Path dir;

    private static TokenIssuer issuer;
    private static String token;

    @BeforeAll
    static void start() throws Exception {
        issuer = TokenIssuer.start(dir);
        issuer.broker().topic("open", 1);
        issuer.broker().topic("closed", 1);
        try (Admin admin = issuer.broker().admin()) {
            addUser(admin, "ada", ScramMechanism.SCRAM_SHA_512, "secret");
        }
        token = issuer.token("{'name':'mira','topics':['open'],'access':'read'}");
    }

    @AfterAll
    static void stop() {
        issuer.close();
    }

    @Test
    void aTokenInTheFirstHelloReplacesThePassword() throws Exception {
        try (Socket socket = open()) {
            hello(socket, token);
            assertHasOnlyTheRightsOfTheToken(socket);
            send(socket, "{'type':'hello'}");
            assertThat(socket.next("welcome", "err").getMap()).containsKey("expires");
        }
    }

    @Test
    void aTokenInTheSubProtocolsReplacesThePassword() throws Exception {
        try (Socket socket = open("bearer." + token)) {
            send(socket, "{'type':'hello'}");
            assertHasOnlyTheRightsOfTheToken(socket);
        }
    }

    @Test
    void aTokenInTheAddressReplacesThePassword() throws Exception {
        assertThat(status("closed/value?key=a")).isEqualTo(200);
        assertThat(status("open/value?key=a&token=" + token)).isEqualTo(200);
        assertThat(status("closed/value?key=a&token=" + token)).isEqualTo(403);
        assertThat(status("open/value?key=a&token=x.y")).isEqualTo(401);
    }

    @Test
    void anInvalidTokenDoesNotFallBackToThePassword() throws Exception {
        try (Socket socket = open()) {
            hello(socket, "x.y");
            assertThat(socket.closeStatus()).isEqualTo(4401);
        }
    }

    @Test
    void aLaterHelloCannotChangeTheUser() throws Exception {
        try (Socket socket = open()) {
            send(socket, "{'type':'hello'}");
            hello(socket, token);
            assertThat(socket.next("err").getString("text")).contains("this connection is that of User:ada");
            assertThat(socket.closeStatus()).isEqualTo(4401);
        }
    }

    private static void assertHasOnlyTheRightsOfTheToken(Socket socket) throws InterruptedException {
        assertThat(socket.next().getMap()).containsEntry("type", "welcome");
        send(socket, "{'type':'sub','id':1,'topic':'open'}");
        assertThat(socket.next("subbed", "err").getMap()).containsEntry("type", "subbed");
        for (String frame : List.of(
                "{'type':'sub','id':2,'topic':'closed'}", "{'type':'pub','seq':1,'topic':'open','value':'x'}")) {
            send(socket, frame);
            JsonObject response = socket.next("subbed", "pubbed", "err");
            assertThat(response.getMap()).containsEntry("code", "not-authorized");
        }
    }

    private static Socket open(String... protocols) {
        return Socket.open(
                Http.CLIENT
                        .newWebSocketBuilder()
                        .header("authorization", PASSWORD)
                        .subprotocols("tailrace.v1.json", protocols),
                issuer.socketAddress("/v1/socket"));
    }

    private static int status(String path) throws Exception {
        String topics = "http://127.0.0.1:" + issuer.broker().httpPort() + "/v1/topics/";
        return Http.get(topics + path, "authorization", PASSWORD).statusCode();
    }
}
