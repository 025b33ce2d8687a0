// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.durable.StreamClient.TEXT;
import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.net.RawClient;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamSettings;
import io.tailrace.protocol.durable.StreamWire;
import io.tailrace.support.Http;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The requests that a node with an authorizer refuses to serve. */
@Timeout(300)
final class StreamRulesIT {

    private static final int PRODUCE_VERSION = 9;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<ByteBuffer> MESSAGE = List.of(ByteBuffer.wrap("x".getBytes(UTF_8)));

    @TempDir
    static Path dir;

    private static BrokerFixture node;

    @BeforeAll
    static void start() {
        node = BrokerFixture.start(
                dir,
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "allow.everyone.if.no.acl.found",
                "true");
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static StreamClient topicWithStream(String topic) throws Exception {
        node.topic(topic, 1, StreamTopics.KEY, "true");
        StreamClient streams = new StreamClient(node.httpPort(), topic);
        assertThat(streams.put("s", TEXT, "a").statusCode()).isEqualTo(201);
        return streams;
    }

    private static void allowOnly(AclOperation operation, String topic) throws Exception {
        try (Admin admin = node.admin()) {
            admin.createAcls(List.of(new AclBinding(
                            new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                            new AccessControlEntry("User:ANONYMOUS", "*", operation, AclPermissionType.ALLOW))))
                    .all()
                    .get();
        }
    }

    private static Status ask(StreamRequest request) throws Exception {
        try (RawClient client = new RawClient(node.port())) {
            ProduceRequestData produce = new ProduceRequestData().setAcks((short) -1);
            produce.unknownTaggedFields().add(new RawTaggedField(StreamWire.TAG, StreamWire.encode(request)));
            client.send(ApiKeys.PRODUCE, PRODUCE_VERSION, 1, produce);
            StreamReply reply =
                    StreamWire.reply(client.receive(ApiKeys.PRODUCE, PRODUCE_VERSION, 1, new ProduceResponseData())
                            .unknownTaggedFields()
                            .getFirst()
                            .data());
            return reply.status();
        }
    }

    @Test
    void aReaderCannotWriteOnEitherPort() throws Exception {
        StreamClient streams = topicWithStream("read");
        allowOnly(AclOperation.READ, "read");
        await().atMost(TIMEOUT).until(() -> ask(StreamRequest.delete("read", "none")) == Status.NOT_AUTHORIZED);

        assertThat(ask(StreamRequest.create("read", "new", StreamSettings.of(TEXT), MESSAGE)))
                .isEqualTo(Status.NOT_AUTHORIZED);
        assertThat(ask(StreamRequest.append("read", "s", TEXT, MESSAGE))).isEqualTo(Status.NOT_AUTHORIZED);
        assertThat(ask(StreamRequest.read("read", "s", StreamRequest.START, 0))).isEqualTo(Status.OK);
        assertThat(streams.post("s", TEXT, "b").statusCode()).isEqualTo(403);
        assertThat(streams.readAll("s")).isEqualTo("a");
    }

    @Test
    void aWriterCannotReadOnEitherPort() throws Exception {
        StreamClient streams = topicWithStream("write");
        allowOnly(AclOperation.WRITE, "write");
        await().atMost(TIMEOUT).until(() -> ask(StreamRequest.head("write", "s")) == Status.NOT_AUTHORIZED);

        assertThat(ask(StreamRequest.read("write", "s", StreamRequest.START, 0)))
                .isEqualTo(Status.NOT_AUTHORIZED);
        assertThat(ask(StreamRequest.append("write", "s", TEXT, MESSAGE))).isEqualTo(Status.OK);
        assertThat(streams.get("s").statusCode()).isEqualTo(403);
        assertThat(Http.get("http://127.0.0.1:" + node.httpPort() + "/v1/topics/write/streams")
                        .statusCode())
                .isEqualTo(403);
    }

    @Test
    void aStreamCreatesNoTopicAgainstTheRules() throws Exception {
        allowOnly(AclOperation.WRITE, "uncreated");
        try (Admin admin = node.admin()) {
            admin.createAcls(List.of(
                            onCluster(AclOperation.CREATE, AclPermissionType.DENY),
                            onCluster(AclOperation.ALL, AclPermissionType.ALLOW)))
                    .all()
                    .get();
        }

        assertThat(new StreamClient(node.httpPort(), "uncreated")
                        .put("s", TEXT, "")
                        .statusCode())
                .isEqualTo(403);
        try (Admin admin = node.admin()) {
            // The right to write includes the right to describe, so the list would show the topic.
            assertThat(admin.listTopics().names().get()).doesNotContain("uncreated");
        }
    }

    private static AclBinding onCluster(AclOperation operation, AclPermissionType permission) {
        return new AclBinding(
                new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL),
                new AccessControlEntry("User:ANONYMOUS", "*", operation, permission));
    }

    @Test
    void aBrowserCannotLoadAStreamAsCode() throws Exception {
        StreamClient streams = topicWithStream("code");
        streams.put("app.js", "text/javascript", "alert(1)");

        for (String destination : List.of("script", "worker", "sharedworker", "serviceworker", "style")) {
            assertThat(streams.get("app.js", "sec-fetch-dest", destination).statusCode())
                    .isEqualTo(403);
        }
        assertThat(streams.get("app.js", "sec-fetch-dest", "empty").body()).isEqualTo("alert(1)");
    }

    @Test
    void aCachedStreamIsGoneWithItsLastRecord() throws Exception {
        StreamClient streams = topicWithStream("trimmed");
        streams.put("kept", TEXT, "k");
        try (Admin admin = node.admin()) {
            admin.deleteRecords(Map.of(new TopicPartition("trimmed", 0), RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
        }

        await().atMost(TIMEOUT).until(() -> streams.send("HEAD", "s").statusCode() == 404);
        assertThat(streams.put("s", TEXT, "new").statusCode()).isEqualTo(201);
        assertThat(streams.readAll("kept")).isEqualTo("k");
    }
}
