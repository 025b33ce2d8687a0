// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.durable.StreamClient.TEXT;
import static io.tailrace.broker.durable.StreamClient.offset;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.gateway.TokenIssuer;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.Http;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
final class StreamTokensIT {

    @TempDir
    static Path dir;

    private static TokenIssuer issuer;
    private static StreamClient streams;
    private static String[] owner;

    @BeforeAll
    static void start() throws Exception {
        issuer = TokenIssuer.start(dir);
        issuer.broker().topic("streams", 1, StreamTopics.KEY, "true");
        streams = new StreamClient(issuer.broker().httpPort());
        owner = bearer("{'name':'ann','topics':['streams'],'keys':['ann/*']}");
        assertThat(streams.put("ann/1", TEXT, "secret", owner).statusCode()).isEqualTo(201);
    }

    @AfterAll
    static void stop() {
        issuer.close();
    }

    private static String[] bearer(String request) throws Exception {
        return new String[] {"authorization", "Bearer " + issuer.token(request)};
    }

    @Test
    void aTokenForOtherKeysGets403OnEveryMethod() throws Exception {
        String[] other = bearer("{'topics':['streams'],'keys':['bob/*']}");
        for (StreamClient route :
                List.of(streams, new StreamClient(issuer.broker().httpPort(), "streams"))) {
            for (String name : List.of("ann/1", "ann/missing", "ann%2F1", "bob/../ann/1", "bob/%2e%2e/ann/1")) {
                for (String method : List.of("GET", "HEAD", "PUT", "POST", "DELETE")) {
                    for (String query :
                            List.of("", "?offset=-1&live=sse", "?offset=-1&live=long-poll", "?offset=last")) {
                        HttpResponse<String> response = route.send(method, name + query, other);
                        assertThat(response.statusCode())
                                .as("%s %s%s", method, name, query)
                                .isEqualTo(403);
                        assertThat(response.headers().map()).doesNotContainKeys("stream-next-offset", "etag");
                    }
                }
            }
        }
        assertThat(streams.put("bob/1", TEXT, "mine", other).statusCode()).isEqualTo(201);
        assertThat(Http.get("http://127.0.0.1:" + issuer.broker().httpPort() + "/v1/topics/streams/streams", other)
                        .body())
                .contains("bob/1")
                .doesNotContain("ann");
        assertThat(streams.get("ann/1", owner).body()).isEqualTo("secret");
        assertThat(streams.get("ann/1").statusCode()).isEqualTo(401);
    }

    @Test
    void aRecordNamesItsSenderAndATokenCreatesNoTopic() throws Exception {
        try (KafkaConsumer<byte[], byte[]> consumer = issuer.broker().consumer(new TopicPartition("streams", 0))) {
            assertThat(BrokerFixture.poll(consumer, 1)
                            .getFirst()
                            .headers()
                            .lastHeader("tailrace.sender")
                            .value())
                    .asString(UTF_8)
                    .isEqualTo("ann");
        }
        HttpResponse<String> response =
                new StreamClient(issuer.broker().httpPort(), "new").put("s", TEXT, "", bearer("{}"));
        assertThat(response.statusCode()).isEqualTo(404);
        assertThat(response.body()).contains("tailrace topics create new");
    }

    @Test
    void aRevocationEndsLiveReads() throws Exception {
        String[] eve = bearer("{'name':'eve','topics':['streams']}");
        String end = offset(streams.put("ann/live", TEXT, "before", owner));
        var poll = Http.CLIENT.sendAsync(
                streams.request("GET", "ann/live?live=long-poll&offset=" + end, "", eve)
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        HttpResponse<InputStream> events = Http.CLIENT.send(
                streams.request("GET", "ann/live?live=sse&offset=-1", "", eve).build(),
                HttpResponse.BodyHandlers.ofInputStream());
        issuer.revoke("eve");
        streams.post("ann/live", TEXT, "after", owner);

        try (InputStream body = events.body()) {
            assertThat(body.readAllBytes()).asString(UTF_8).contains("before").doesNotContain("after");
        }
        assertThat(poll.get().statusCode()).isEqualTo(401);
    }
}
