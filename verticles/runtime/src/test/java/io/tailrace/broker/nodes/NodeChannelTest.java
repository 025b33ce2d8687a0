// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.nodes.NodeRequestException.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class NodeChannelTest {

    private static final long HOUR_MS = 3_600_000;

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @Test
    void onlyARequestThatNoHandlerHasSeenCountsAsUndelivered() {
        NodeChannel<NodeCall, NodeCall> channel = NodeChannel.withCodec(
                vertx, new PendingNodeRequestsTest.Images(), node -> "node " + node, NodeCall.class, "calls");
        channel.serve(2, call -> Promise.<NodeCall>promise().future())
                .completion()
                .await();

        assertThatThrownBy(
                        () -> channel.ask(3, new NodeCall.Describe(), HOUR_MS).await())
                .matches(NodeRequestException::isUndelivered)
                .isInstanceOfSatisfying(NodeRequestException.class, it -> assertThat(it.outcome())
                        .isEqualTo(Outcome.NOT_SENT));
        assertThatThrownBy(() -> channel.askLeader(2, new NodeCall.Describe(), HOUR_MS, image -> true)
                        .await())
                .isInstanceOf(NodeRequestException.class)
                .matches(it -> !NodeRequestException.isUndelivered(it));
    }

    @Test
    void aNodeThatIsFencedAlreadyGetsItsWholeTimeoutOnlyOnRequest() throws Exception {
        PendingNodeRequestsTest.Images images = new PendingNodeRequestsTest.Images();
        images.show(PendingNodeRequestsTest.node(7, true, false));
        NodeChannel<NodeCall, NodeCall> channel =
                NodeChannel.withCodec(vertx, images, node -> "node " + node, NodeCall.class, "calls");
        Promise<NodeCall> response = Promise.promise();
        channel.serve(2, call -> response.future()).completion().await();

        Future<NodeCall> patient = channel.askEvenIfFenced(2, new NodeCall.Describe(), HOUR_MS);
        assertThatThrownBy(
                        () -> channel.ask(2, new NodeCall.Describe(), HOUR_MS).await(60, TimeUnit.SECONDS))
                .isInstanceOfSatisfying(NodeRequestException.class, it -> assertThat(it.outcome())
                        .isEqualTo(Outcome.UNKNOWN));

        response.complete(new NodeCall.Failed("late"));
        assertThat(patient.await(60, TimeUnit.SECONDS)).isEqualTo(new NodeCall.Failed("late"));
    }
}
