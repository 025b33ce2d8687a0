// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.registry.AvroOrders;
import io.tailrace.schemas.SchemaFrame;
import io.tailrace.support.Http;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A topic that demands JSON or a schema gets nothing else, by any route of the gateway. */
@Timeout(120)
@Tag("cluster")
final class ValueFormatIT {
    @TempDir
    static Path dir;

    private static TokenIssuer node;

    @BeforeAll
    static void start() {
        node = new TokenIssuer(BrokerFixture.start(dir, "http.development.topic", "json"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static String bytes(byte[] value) {
        return "'value':{'base64':'" + Base64.getEncoder().encodeToString(value) + "'}";
    }

    private static String text(String value) {
        return bytes(value.getBytes(UTF_8));
    }

    private static String framed(int id, String payload) {
        return text("\0\0\0\0" + (char) id + payload);
    }

    /** Writes each record by POST and in a publish session, and counts what the topic then has. */
    private static void assertOnlyValidAreStored(String topic, List<String> valid, List<String> invalid)
            throws Exception {
        try (Socket socket = Socket.open(Http.CLIENT, node.socketAddress("/v1/socket"))) {
            TokenIssuer.send(socket, "{'type':'hello','session':'0123456789abcdef" + topic + "'}");
            int seq = 0;
            for (String fields : Stream.concat(invalid.stream(), valid.stream()).toList()) {
                String code = valid.contains(fields) ? null : "invalid-record";
                TokenIssuer.send(socket, "{'type':'pub','seq':" + seq++ + ",'topic':'" + topic + "'," + fields + "}");
                assertThat(socket.next("pubbed", "err").getString("code"))
                        .as(fields)
                        .isEqualTo(code);
                String body = node.tryPost("/v1/topics/" + topic + "/records", "[{'value':null},{" + fields + "}]")
                        .body();
                assertThat(new JsonObject(body).getString("code")).as(body).isEqualTo(code);
            }
        }
        assertThat(node.broker().readAll(topic, 1)).hasSize(3 * valid.size());
    }

    @Test
    void jsonIsWhatABrowserCanParse() throws Exception {
        node.broker().topic("json", 1, "http.value.format", "json");
        assertThat(Http.get(node.broker().web() + "rest/api/producerMsg?message=hello")
                        .body())
                .contains("is not JSON", "http.value.format=json");
        String large = "[" + "1,".repeat(20_000);
        assertOnlyValidAreStored(
                "json",
                List.of(
                        "'value':{'text':'grüezi'}",
                        "'value':{'json':'hello'}",
                        "'value':null",
                        text(" 7\n"),
                        text(large + "1]")),
                List.of(
                        text("hello"),
                        text(""),
                        text("{} {}"),
                        text("\"open"),
                        text("[\"\\x\"]"),
                        text("[01]"),
                        text("\uFEFF{}"),
                        text(large),
                        bytes(new byte[] {'"', -1, '"'}),
                        "'value':{},'headers':[['" + SchemaFrame.VALUE_HEADER + "','x']]"));
    }

    @Test
    void aSchemaIsCheckedAgainstThePayload() throws Exception {
        node.broker().topic("typed", 1, "http.value.format", "schema");
        node.broker().topic("avro", 1, "http.value.format", "schema");
        int port = node.broker().httpPort();
        int json = AvroOrders.register(port, "typed-value", "JSON", "{\"type\":\"object\",\"required\":[\"text\"]}");
        int avro = AvroOrders.register(port, "avro-value", "AVRO", "\"string\"");
        assertOnlyValidAreStored(
                "typed",
                List.of("'value':{'text':1},'encode':true", framed(json, "{\"text\":1}")),
                List.of(
                        "'value':{'text':1}",
                        "'value':{},'encode':true",
                        framed(json, "{}"),
                        framed(99, "{}"),
                        framed(avro, "\2a"),
                        "'value':'a','encode':{'value':'avro-value'}"));
        assertOnlyValidAreStored("avro", List.of(framed(avro, "\2a")), List.of(framed(avro, "\6a")));
    }

    @Test
    void durableStreamsAreCheckedToo() throws Exception {
        node.broker().topic("logs", 1, "durable.streams.enable", "true", "http.value.format", "json");
        for (String invalid : List.of("hello", "")) {
            assertThat(Http.send(node.request("", "PUT", "/v1/topics/logs/streams/a", invalid)
                                    .setHeader("content-type", "text/plain"))
                            .body())
                    .contains("invalid-record");
        }
        HttpResponse<String> created = Http.send(node.request("", "PUT", "/v1/topics/logs/streams/a", "[{},2]"));
        assertThat(created.statusCode()).as(created.body()).isEqualTo(201);
        assertThat(node.broker().readAll("logs", 1)).hasSize(2);
    }
}
