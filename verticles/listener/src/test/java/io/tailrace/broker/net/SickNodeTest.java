// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.NodeState;
import io.tailrace.broker.request.RequestContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A sick node closes connections, so that clients ask the other nodes. */
class SickNodeTest {

    private static final short VERSION = 12;

    /** Answers a request for all topics at once, and never answers any other. */
    private static final class MetadataApi implements KafkaApi<MetadataRequestData> {
        @Override
        public ApiKeys key() {
            return ApiKeys.METADATA;
        }

        @Override
        public Future<MetadataResponseData> handle(RequestContext context, MetadataRequestData request) {
            return request.topics() == null
                    ? Future.succeededFuture(new MetadataResponseData())
                    : Promise.<MetadataResponseData>promise().future();
        }
    }

    private static final class NoProducerIds implements KafkaApi<InitProducerIdRequestData> {

        @Override
        public ApiKeys key() {
            return ApiKeys.INIT_PRODUCER_ID;
        }

        @Override
        public Future<InitProducerIdResponseData> handle(RequestContext context, InitProducerIdRequestData request) {
            return Future.succeededFuture(
                    new InitProducerIdResponseData().setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code()));
        }
    }

    private record Fixed(ApiKeys key, ApiMessage response) implements KafkaApi<ApiMessage> {
        @Override
        public Future<ApiMessage> handle(RequestContext context, ApiMessage request) {
            return Future.succeededFuture(response);
        }
    }

    private final ListenerFixture node = ListenerFixture.start(
            new MetadataApi(),
            new NoProducerIds(),
            new Fixed(ApiKeys.DESCRIBE_CLUSTER, new DescribeClusterResponseData()),
            new Fixed(
                    ApiKeys.UNREGISTER_BROKER,
                    new UnregisterBrokerResponseData().setErrorCode(Errors.NOT_CONTROLLER.code())));

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void disconnectsAClientThatKeepsAskingAStaleNode() throws IOException {
        RawClient client = node.connect();
        askForLeaders(client, 10);

        node.nodeState = NodeState.STALE;
        askForLeaders(client, 3);
        client.send(ApiKeys.METADATA, VERSION, 0, new MetadataRequestData().setTopics(null));

        assertThat(client.isHungUpOn()).isTrue();
        askForLeaders(node.connect(), 1);
    }

    @Test
    void disconnectsAClientThatWaitsForAStalledNode() throws IOException {
        RawClient client = node.connect();
        client.send(ApiKeys.METADATA, VERSION, 0, new MetadataRequestData());

        node.nodeState = NodeState.STALLED;

        assertThat(client.isHungUpOn()).isTrue();
    }

    @Test
    void disconnectsAProducerThatGetsNoIdFromAStaleNode() throws IOException {
        InitProducerIdRequestData request = new InitProducerIdRequestData().setTransactionalId(null);
        RawClient client = node.connect();
        client.send(ApiKeys.INIT_PRODUCER_ID, (short) 4, 7, request);
        assertThat(client.receive().getInt()).isEqualTo(7);

        node.nodeState = NodeState.STALE;
        client.send(ApiKeys.INIT_PRODUCER_ID, (short) 4, 8, request);

        assertThat(client.isHungUpOn()).isTrue();
    }

    @Test
    void keepsItsClientsIfNoOtherNodeKnowsMore() throws IOException {
        node.nodeState = NodeState.WITHOUT_CONTROLLER;

        askForLeaders(node.connect(), 10);
    }

    @Test
    void disconnectsAnAdminClientThatPollsAStaleNode() throws IOException {
        RawClient client = node.connect();
        node.nodeState = NodeState.STALE;
        for (int id = 0; id < 3; id++) {
            client.send(ApiKeys.DESCRIBE_CLUSTER, (short) 0, id, new DescribeClusterRequestData());
            assertThat(client.receive().getInt()).isEqualTo(id);
        }

        client.send(ApiKeys.DESCRIBE_CLUSTER, (short) 0, 3, new DescribeClusterRequestData());

        assertThat(client.isHungUpOn()).isTrue();
    }

    @Test
    void disconnectsAnAdminClientThatWouldNotRetryElsewhere() throws IOException {
        RawClient client = node.connect();
        node.nodeState = NodeState.STALE;

        client.send(ApiKeys.UNREGISTER_BROKER, (short) 0, 0, new UnregisterBrokerRequestData());

        assertThat(client.isHungUpOn()).isTrue();
    }

    private static void askForLeaders(RawClient client, int times) throws IOException {
        for (int id = 0; id < times; id++) {
            client.send(ApiKeys.METADATA, VERSION, id, new MetadataRequestData().setTopics(null));
            assertThat(client.receive().getInt()).isEqualTo(id);
        }
    }
}
