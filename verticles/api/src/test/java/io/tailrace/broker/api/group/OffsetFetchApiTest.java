// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.api.Asking;
import io.tailrace.broker.api.ControllerAtHand;
import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.cluster.bus.GroupReply;
import io.tailrace.cluster.group.CommittedOffset;
import io.tailrace.cluster.group.OffsetRequest.Fetched;
import io.tailrace.cluster.group.OffsetRequest.FetchedOffset;
import io.tailrace.cluster.metadata.ControllerRequest.CreateTopics;
import io.tailrace.cluster.metadata.ControllerRequest.DeleteTopics;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.ControllerRequest.TopicRef;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The coordinator still has old offsets, because it has not noticed that the topic was recreated. */
final class OffsetFetchApiTest {

    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);

    private final Vertx vertx = Vertx.vertx();
    private final ControllerAtHand controller = new ControllerAtHand();

    @AfterEach
    void close() throws Exception {
        vertx.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    @Test
    void offsetsOfATopicAreNoneInTheNextOfThatName() throws Exception {
        create(Topic.GROUP_METADATA_TOPIC_NAME);
        Uuid first = create("orders");
        OffsetFetchApi api = api(new CommittedOffset(5, 0, "", 0, -1, first));
        assertThat(offset(api)).isEqualTo(5);
        assertThat(fetch(api, null).groups().get(0).topics()).hasSize(1);

        controller.ask(new DeleteTopics(List.of(TopicRef.named("orders"))));
        assertThat(create("orders")).isNotEqualTo(first);

        assertThat(offset(api)).as("nothing is committed in this topic").isEqualTo(-1);
        assertThat(fetch(api, null).groups().get(0).topics()).isEmpty();
    }

    private Uuid create(String topic) {
        controller.ask(new CreateTopics(List.of(new NewTopic(topic, 1, 1, new TreeMap<>(), Map.of())), false));
        return controller.image().topic(topic).orElseThrow().id();
    }

    /** With a coordinator that has this offset, whatever happens to the topic. */
    private OffsetFetchApi api(CommittedOffset committed) {
        Bus bus = new Bus(vertx, ControllerAtHand.NODE, 1);
        Replies replies = new Replies();
        bus.serveGroup(0, call -> {
            replies.reply(
                    call,
                    new GroupReply.Answered(
                            new Fetched(Errors.NONE, List.of(new FetchedOffset(PARTITION, committed, Errors.NONE)))));
            replies.flush();
        });
        return new OffsetFetchApi(
                new GroupCoordinators(bus, controller, ControllerAtHand.NODE), controller, Authorizer.allowAll());
    }

    private static long offset(OffsetFetchApi api) throws Exception {
        return fetch(
                        api,
                        List.of(new OffsetFetchRequestTopics().setName("orders").setPartitionIndexes(List.of(0))))
                .groups()
                .get(0)
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .committedOffset();
    }

    /** @param topics null for all */
    private static OffsetFetchResponseData fetch(OffsetFetchApi api, @Nullable List<OffsetFetchRequestTopics> topics)
            throws Exception {
        OffsetFetchRequestGroup group =
                new OffsetFetchRequestGroup().setGroupId("g").setTopics(topics);
        return (OffsetFetchResponseData)
                api.handle(Asking.context(9), new OffsetFetchRequestData().setGroups(List.of(group)))
                        .toCompletionStage()
                        .toCompletableFuture()
                        .get(60, TimeUnit.SECONDS);
    }
}
