// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.broker.gateway.TokenIssuer.hello;
import static io.tailrace.broker.gateway.TokenIssuer.send;
import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The behaviour of open connections when their token expires, is revoked or is replaced. */
@Timeout(180)
final class TokenChangesIT {

    private static final String CREDIT = ",'credit':{'records':100,'bytes':100000}}";

    @TempDir
    static Path dir;

    private static TokenIssuer issuer;

    @BeforeAll
    static void start() throws Exception {
        issuer = TokenIssuer.start(dir);
    }

    @AfterAll
    static void stop() {
        issuer.close();
    }

    private static void write(String topic, String key, String value) throws Exception {
        issuer.post("/v1/topics/" + topic + "/records", "{'key':'" + key + "','value':'" + value + "'}");
    }

    private static String stored(String topic) throws Exception {
        return issuer.post("/v1/topics/" + topic + "/search", "{}").encode();
    }

    private static Socket reader(String token, String topic) throws Exception {
        Socket socket = issuer.socket(token, "{'type':'sub','id':1,'topic':'" + topic + "'" + CREDIT);
        socket.next("subbed");
        return socket;
    }

    private static HttpResponse<Stream<String>> stream(String token, String topic) throws Exception {
        return Http.CLIENT.send(
                issuer.request(token, "GET", "/v1/topics/" + topic + "/records?from=earliest", "")
                        .build(),
                HttpResponse.BodyHandlers.ofLines());
    }

    /** Sends a record without waiting, as the server may have closed the socket. */
    private static void tryToPublish(Socket socket, String topic) {
        CompletableFuture<?> unused = socket.raw()
                .sendText("{\"type\":\"pub\",\"seq\":1,\"topic\":\"" + topic + "\",\"value\":\"intruder\"}", true);
    }

    private static void assertRejected(Socket socket, String reason) throws Exception {
        assertThat(socket.next("err", "data", "pubbed").encode()).contains(reason);
        assertThat(socket.closeStatus()).isEqualTo(4401);
    }

    @Test
    void nothingPassesAfterTheExpiry() throws Exception {
        issuer.broker().topic("brief", 1);
        try (Socket reader = reader(issuer.token("{}"), "brief");
                Socket writer = reader(issuer.token("{}"), "brief")) {
            String token;
            HttpResponse<Stream<String>> stream;
            int seconds = 1;
            do { // a slow machine needs a longer token to open the stream
                seconds *= 2;
                token = issuer.token("{'seconds':" + seconds + "}");
                stream = stream(token, "brief");
            } while (stream.statusCode() == 401);
            hello(reader, token);
            hello(writer, token);
            String brief = token;
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> Http.send(issuer.request(brief, "GET", "/v1/topics", ""))
                                    .statusCode()
                            == 401);

            tryToPublish(writer, "brief");
            write("brief", "k", "too late");

            assertRejected(reader, "expired");
            assertRejected(writer, "expired");
            assertThat(stream.body()).noneMatch(line -> line.contains("too late"));
            assertThat(stored("brief")).doesNotContain("intruder");
        }
    }

    /** The connections of the rounds are spread over all event loops. */
    @Test
    void nothingPassesAfterTheResponseToARevocation() throws Exception {
        issuer.broker().topic("revoked", 1);
        for (int round = 0; round < 5; round++) {
            String token = issuer.token("{'name':'eve" + round + "'}");
            HttpResponse<Stream<String>> stream = stream(token, "revoked");
            try (Socket reader = reader(token, "revoked");
                    Socket writer = reader(token, "revoked")) {
                issuer.revoke("eve" + round);

                tryToPublish(writer, "revoked");
                String late = "too late " + round;
                write("revoked", "k", late);

                assertRejected(reader, "revoked");
                assertRejected(writer, "revoked");
                assertThat(stream.body()).noneMatch(line -> line.contains(late));
            }
        }
        assertThat(stored("revoked")).doesNotContain("intruder");
    }

    @Test
    void aBodyThatArrivesAfterARevocationIsNotStored() throws Exception {
        issuer.broker().topic("slow", 1);
        assertLateBodyIsRejected("/v1/topics/slow/records");
        assertThat(stored("slow")).doesNotContain("intruder");
        assertLateBodyIsRejected("/subjects/slow-value");
    }

    private static void assertLateBodyIsRejected(String path) throws Exception {
        String body = "{\"value\":\"intruder\"}";
        String head = "POST " + path + " HTTP/1.1\r\nhost: localhost\r\nexpect: 100-continue\r\n"
                + "content-type: application/json\r\ncontent-length: " + body.length() + "\r\n"
                + "authorization: Bearer " + issuer.token("{'name':'slow'}") + "\r\n\r\n";
        try (java.net.Socket http = new java.net.Socket(
                InetAddress.getLoopbackAddress(), issuer.broker().httpPort())) {
            BufferedReader lines = new BufferedReader(new InputStreamReader(http.getInputStream(), UTF_8));
            http.getOutputStream().write(head.getBytes(UTF_8));
            assertThat(lines.readLine()).contains("100");
            issuer.revoke("slow");
            http.getOutputStream().write(body.getBytes(UTF_8));

            assertThat(lines.lines().filter(it -> it.startsWith("HTTP")).findFirst())
                    .contains("HTTP/1.1 401 Unauthorized");
        }
    }

    @Test
    void aTokenThatOpensMoreKeysExtendsASubscriptionAndKeepsAWatch() throws Exception {
        issuer.broker().topic("inbox", 1);
        try (Socket socket = reader(issuer.token("{'keys':['a']}"), "inbox")) {
            send(socket, "{'type':'watch','id':2,'topic':'inbox'}");
            socket.next("present");
            write("inbox", "a", "first");
            assertThat(socket.values(1)).containsExactly("first");

            for (String request : new String[] {"{'keys':['a','b']}", "{'keys':['a*','b']}", "{}"}) {
                hello(socket, issuer.token(request));
                assertThat(socket.next("welcome", "err").getString("text")).isNull();
                write("inbox", "a", "old room");
                write("inbox", "b", "new room");
                write("inbox", "c", "other room");
                if (request.equals("{}")) {
                    assertThat(socket.values(3)).containsExactlyInAnyOrder("old room", "new room", "other room");
                } else {
                    assertThat(socket.values(2)).containsExactlyInAnyOrder("old room", "new room");
                    // Lets the subscription pass the other room's record, which the last token would open.
                    write("inbox", "a", "mark");
                    assertThat(socket.values(1)).containsExactly("mark");
                }
            }
            hello(socket, issuer.token("{'keys':['a']}"));
            assertThat(socket.next("welcome", "err").getInteger("id")).isOne();
        }
    }

    @Test
    void aTokenWithoutTheGroupOrTheTopicEndsMemberships() throws Exception {
        issuer.broker().topic("work", 1);
        try (Socket socket = issuer.socket(
                issuer.token("{'name':'bob','grants':[{'topic':'work','access':'read'}]}"),
                "{'type':'sub','id':1,'topic':'work','group':'billing'}")) {
            assertThat(socket.next("subbed", "err").getString("text")).contains("billing", "\"groups\"");
        }
        String member = "{'topics':['work'],'groups':['consumers','sharers']}";
        for (String next : new String[] {"{'topics':['work']}", "{'topics':['other'],'groups':['*']}"}) {
            try (Socket socket = issuer.socket(
                    issuer.token(member),
                    "{'type':'sub','id':1,'topic':'work','group':'consumers'}",
                    "{'type':'share','id':2,'topic':'work','group':'sharers'}")) {
                socket.next("subbed");
                socket.next("subbed");
                hello(socket, issuer.token(member));
                assertThat(socket.next("welcome", "err").getString("text")).isNull();

                hello(socket, issuer.token(next));
                assertThat(socket.next("welcome", "err").getInteger("id")).isEqualTo(1);
                assertThat(socket.next("welcome", "err").getInteger("id")).isEqualTo(2);
            }
        }
    }

    @Test
    void presenceShowsTheDataOfTheNewestToken() throws Exception {
        issuer.broker().topic("room", 1);
        try (Socket socket = issuer.socket(
                issuer.token("{'name':'mira','data':{'nick':'Old','role':'admin'}}"),
                "{'type':'sub','id':1,'topic':'room','presence':{'data':{'away':false}}}",
                "{'type':'update','id':1,'data':{'away':true}}")) {
            socket.next("subbed");
            String token = issuer.token("{'name':'mira','data':{'nick':'New'}}");
            hello(socket, token);
            socket.next("welcome");

            JsonObject list = new JsonObject(Http.send(issuer.request(token, "GET", "/v1/topics/room/presence", ""))
                    .body());
            assertThat(list.getJsonArray("members").getJsonObject(0).getJsonObject("data"))
                    .isEqualTo(JsonObject.of("away", true, "nick", "New"));
        }
    }
}
