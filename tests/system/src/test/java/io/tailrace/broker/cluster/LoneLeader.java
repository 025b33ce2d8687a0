// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.net.RawClient;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.Http;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Asks node 1 on each path for the end of a partition that it leads. Without its lease, it must fail or wait. */
final class LoneLeader {

    private static final String TOPIC = "alone";
    private static final String STREAM = TOPIC + "/streams/answer";
    private static final Duration WAIT = Duration.ofSeconds(4);

    /** Each path has a pattern for a response which says that nothing newer exists. */
    private static final Map<String, String> ENDS = Map.of(
            TOPIC + "/records?last=9",
            "(?s)200 (?!.*\"partial\":true).*",
            TOPIC + "/value?key=answer",
            "(?s)200 .*",
            STREAM + "?offset=-1",
            "(?is)200 .*stream-up-to-date=.true.*",
            TOPIC + "/streams/newer?offset=-1",
            "(?s)404 .*",
            "newer/records?last=9",
            "(?s)404 .*");

    private final ClusterProcesses nodes;
    private final String url;
    private final Uuid topicId;

    /** Creates a topic with one stream. All three nodes must run. */
    LoneLeader(ClusterProcesses nodes, Admin admin, int httpPort) throws Exception {
        this.nodes = nodes;
        this.url = "http://127.0.0.1:" + httpPort;
        NewTopic topic = new NewTopic(TOPIC, Map.of(0, List.of(1, 2, 3))).configs(Map.of(StreamTopics.KEY, "true"));
        this.topicId = admin.createTopics(List.of(topic)).topicId(TOPIC).get();
        nodes.eventually(() -> assertThat(Http.send(request(STREAM).PUT(BodyPublishers.ofString("text")))
                        .statusCode())
                .isIn(200, 201));
    }

    void assertReportsEnds(Admin admin) {
        nodes.eventually(() -> {
            admin.electLeaders(ElectionType.PREFERRED, Set.of(new TopicPartition(TOPIC, 0)))
                    .partitions()
                    .get();
            assertThat(ClusterProcesses.describe(admin, TOPIC).partitions())
                    .allMatch(it -> it.leader() != null && it.leader().id() == 1);
        });
        nodes.eventually(() -> assertThat(pathsThatReportAnEnd()).hasSameElementsAs(ENDS.keySet()));
    }

    /** Call this when all other nodes have stopped. */
    void assertReportsNoEnd() throws IOException {
        nodes.eventually(() -> assertThat(Http.get(url + "/readyz").body()).contains("lease"));
        assertThat(pathsThatReportAnEnd()).isEmpty();
        assertThat(shareFetch()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    /** Call this after {@link #assertReportsNoEnd}. The request's own timeout would outlast the test. */
    void assertSendsAdminClientsAway() {
        DeleteTopicsRequestData request =
                new DeleteTopicsRequestData().setTopicNames(List.of(TOPIC)).setTimeoutMs(3_600_000);
        nodes.eventually(() -> {
            try (RawClient client =
                    new RawClient(URI.create("//" + nodes.address(1)).getPort())) {
                client.send(ApiKeys.DELETE_TOPICS, 5, 1, request);
                assertThat(client.receive(ApiKeys.DELETE_TOPICS, 5, 1, new DeleteTopicsResponseData())
                                .responses())
                        .singleElement()
                        .satisfies(it -> {
                            assertThat(Errors.forCode(it.errorCode())).isEqualTo(Errors.NOT_CONTROLLER);
                            assertThat(it.errorMessage()).contains("another node");
                        });
            }
        });
    }

    private List<String> pathsThatReportAnEnd() {
        Map<String, CompletableFuture<String>> responses = new TreeMap<>();
        ENDS.keySet().forEach(path -> responses.put(path, get(path)));
        return responses.keySet().stream()
                .filter(path -> responses.get(path).join().matches(ENDS.get(path)))
                .toList();
    }

    private CompletableFuture<String> get(String path) {
        return Http.CLIENT
                .sendAsync(request(path).build(), BodyHandlers.ofString())
                .thenApply(it -> it.statusCode() + " " + it.headers().map() + it.body())
                .completeOnTimeout("no response", WAIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(url + "/v1/topics/" + path));
    }

    private Errors shareFetch() throws IOException {
        FetchTopic topic = new FetchTopic().setTopicId(topicId);
        topic.partitions().add(new FetchPartition());
        ShareFetchRequestData request = new ShareFetchRequestData()
                .setGroupId("workers")
                .setMemberId("worker")
                .setMaxWaitMs(100)
                .setMaxRecords(9)
                .setBatchSize(9);
        request.topics().add(topic);
        try (RawClient client =
                new RawClient(URI.create("//" + nodes.address(1)).getPort())) {
            client.send(ApiKeys.SHARE_FETCH, 1, 1, request);
            return client.receive(ApiKeys.SHARE_FETCH, 1, 1, new ShareFetchResponseData()).responses().stream()
                    .map(it -> Errors.forCode(it.partitions().getFirst().errorCode()))
                    .findFirst()
                    .orElse(Errors.NONE);
        }
    }
}
