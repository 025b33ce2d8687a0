// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.broker.AnyBroker.name;
import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.broker.AnyBroker;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.client.Admin;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.Delivery;
import io.tailrace.client.Membership;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics, groups and offsets, looked after with the reactive client alone. */
class ReactiveAdminIT {

    @TempDir
    static Path dir;

    private static AnyBroker broker;
    private static Vertx vertx;
    private static TailraceClient client;
    private static Admin admin;

    @BeforeAll
    static void start() {
        broker = AnyBroker.start(dir, "group.initial.rebalance.delay.ms", "0");
        vertx = Vertx.vertx();
        client = TailraceClient.create(vertx, ClientOptions.of(broker.address()));
        admin = client.admin();
    }

    @AfterAll
    static void stop() {
        client.close().await().atMost(TIMEOUT);
        BrokerFixture.await(vertx.close());
        broker.close();
    }

    private static <T> T get(Uni<T> uni) {
        return uni.await().atMost(TIMEOUT);
    }

    @Test
    void topicsComeGrowAndGo() {
        String topic = name("looked-after");
        get(admin.createTopic(topic, 2, 1, Map.of("retention.ms", "1000000")));
        assertThatThrownBy(() -> get(admin.createTopic(topic, 2))).isInstanceOf(TopicExistsException.class);
        assertThat(get(admin.topics())).contains(topic);
        assertThat(get(admin.topic(topic)).partitions()).hasSize(2).allSatisfy(partition -> assertThat(partition.isr())
                .hasSize(1));
        assertThat(get(admin.nodes())).hasSize(1);

        get(admin.changeTopicSettings(
                topic, Map.of("retention.ms", Optional.empty(), "max.message.bytes", Optional.of("2000"))));
        assertThat(get(admin.topicSettings(topic)))
                .containsEntry("max.message.bytes", "2000")
                .doesNotContainEntry("retention.ms", "1000000");
        assertThatThrownBy(() -> get(admin.changeTopicSettings(topic, Map.of("retention.ms", Optional.of("soon")))))
                .isInstanceOf(InvalidConfigurationException.class);
        int node = get(admin.nodes()).get(0).id();
        assertThat(get(admin.nodeSettings(node))).containsKey("log.dirs");

        get(admin.addPartitions(topic, 3));
        assertThatThrownBy(() -> get(admin.addPartitions(topic, 1))).isInstanceOf(InvalidPartitionsException.class);
        send(topic, 2, 10);
        TopicPartition last = new TopicPartition(topic, 2);
        get(admin.deleteRecords(Map.of(last, 4L)));
        assertThat(get(admin.offsets(topic, Start.earliest()))).containsEntry(last, 4L);
        assertThat(get(admin.offsets(topic, Start.latest()))).containsEntry(last, 10L);

        get(admin.deleteTopic(topic));
        await().until(() -> !get(admin.topics()).contains(topic));
        assertThatThrownBy(() -> get(admin.topic(topic))).isInstanceOf(UnknownTopicOrPartitionException.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void groupsReportTheirPositionsAndContinueAfterAReset(boolean isClassic) {
        String topic = name("lagging-" + isClassic);
        String group = name("lagging-" + isClassic);
        broker.topic(topic, 1);
        send(topic, 0, 10);
        TopicPartition partition = new TopicPartition(topic, 0);
        Membership plain = Membership.of(group, topic);
        Membership membership = isClassic ? plain.classic() : plain;
        List<Delivery<String, String>> read = take(membership, 4);
        assertThat(read).hasSize(4);
        await().until(() -> get(admin.lag(group)).equals(Map.of(partition, 6L)));
        assertThat(get(admin.committed(group))).containsExactly(Map.entry(partition, 4L));
        assertThat(get(admin.groups())).contains(group);

        get(admin.resetOffsets(group, topic, Start.at(Map.of(partition, 8L))));
        var open = consumer().join(membership.as("me")).subscribe().with(delivery -> {});
        await().untilAsserted(() -> assertThat(get(admin.group(group)).members())
                .singleElement()
                .satisfies(member -> assertThat(member.partitions()).containsExactly(partition))
                .satisfies(member -> assertThat(member.instanceId()).contains("me")));
        assertThatThrownBy(() -> get(admin.resetOffsets(group, topic, Start.earliest())))
                .isInstanceOf(GroupNotEmptyException.class)
                .hasMessageContaining(group);
        open.cancel();
        String nobody = name("nobody");
        assertThatThrownBy(() -> get(admin.group(nobody))).isInstanceOf(GroupIdNotFoundException.class);
        assertThatThrownBy(() -> get(admin.deleteGroup(nobody))).isInstanceOf(GroupIdNotFoundException.class);
    }

    private static List<Delivery<String, String>> take(Membership membership, int count) {
        return get(consumer()
                .join(membership)
                .invoke(Delivery::acknowledge)
                .select()
                .first(count)
                .collect()
                .asList());
    }

    private static void send(String topic, int partition, int count) {
        get(client.producer(new StringSerializer(), new StringSerializer())
                .sendAll(Multi.createFrom()
                        .range(0, count)
                        .map(i -> new ProducerRecord<>(topic, partition, "k", "" + i))));
    }

    private static Consumer<String, String> consumer() {
        return client.consumer(new StringDeserializer(), new StringDeserializer());
    }
}
