// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.broker.AnyBroker.name;
import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.Delivery;
import io.tailrace.client.Membership;
import io.tailrace.client.Start;
import io.tailrace.client.Steering;
import io.tailrace.client.TailraceClient;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How members of the reactive client take part in groups, by both protocols and beside kafka-clients; and where they read. */
class ReactiveGroupsIT {

    @RegisterExtension
    private static final ReactiveFixture fixture = new ReactiveFixture("group.initial.rebalance.delay.ms", "0");

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRecordIsDoneOnceWhileMembersComeAndGo(boolean isClassic) {
        String topic = name("shared-" + isClassic);
        fixture.broker().topic(topic, 3);
        Membership membership = Membership.of(name("sharing-" + isClassic), topic);
        membership = isClassic ? membership.classic() : membership;
        Map<String, Integer> done = new ConcurrentHashMap<>();
        var first = work(membership, done);
        int sent = sendUntilWorks(topic, 0, first);
        var second = work(membership, done);
        sent = sendUntilWorks(topic, sent, second);
        var third = work(membership, done);
        sent = sendUntilWorks(topic, sent, third);
        first.cancel();
        int count = sent;
        await().until(() -> done.size() == count);
        second.cancel();
        third.cancel();
        // Records in progress in the cancelled stream are delivered again.
        assertThat(done.values().stream().filter(times -> times > 1)).hasSizeLessThanOrEqualTo(1);
    }

    @Test
    void aMemberWaitsForABusyOneForLongerThanForOtherAnswers() {
        String topic = name("busy");
        fixture.broker().topic(topic, 1);
        send(topic, 0, 1);
        TailraceClient hasty = TailraceClient.create(
                fixture.vertx(),
                ClientOptions.of(fixture.broker().address())
                        .withRequestTimeout(Duration.ofSeconds(1))
                        .withDeliveryTimeout(Duration.ofSeconds(1)));
        try (KafkaConsumer<String, String> busy = new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        fixture.broker().address(),
                        "group.id",
                        topic,
                        "auto.offset.reset",
                        "earliest",
                        "enable.auto.commit",
                        "false",
                        "max.poll.interval.ms",
                        "4000"), // after which it leaves the group
                new StringDeserializer(),
                new StringDeserializer())) {
            busy.subscribe(List.of(topic));
            await().until(() -> !busy.poll(Duration.ofMillis(100)).isEmpty());
            Delivery<String, String> first = hasty.consumer(new StringDeserializer(), new StringDeserializer())
                    .join(Membership.of(topic, topic).classic())
                    .toUni()
                    .await()
                    .atMost(TIMEOUT);
            assertThat(first.record().value()).isEqualTo("0");
        }
        hasty.close().await().atMost(TIMEOUT);
    }

    /** @return how many records there are then */
    private static int sendUntilWorks(String topic, int from, AssertSubscriber<?> member) {
        AtomicInteger sent = new AtomicInteger(from);
        await().until(() -> {
            send(topic, sent.getAndAdd(50), 50);
            return !member.getItems().isEmpty();
        });
        return sent.get();
    }

    private static AssertSubscriber<Delivery<String, String>> work(Membership membership, Map<String, Integer> done) {
        return consumer()
                .join(membership)
                .onItem()
                .transformToUniAndConcatenate(delivery -> Uni.createFrom()
                        .item(delivery)
                        .onItem()
                        .delayIt()
                        .by(Duration.ofMillis(2))
                        .invoke(it -> {
                            done.merge(it.record().value(), 1, Integer::sum);
                            it.acknowledge();
                        }))
                .subscribe()
                .withSubscriber(AssertSubscriber.create(Long.MAX_VALUE));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "org.apache.kafka.clients.consumer.RangeAssignor",
                "org.apache.kafka.clients.consumer.CooperativeStickyAssignor",
                "org.apache.kafka.clients.consumer.RangeAssignor,org.apache.kafka.clients.consumer.CooperativeStickyAssignor"
            })
    void membersOfKafkasOwnClientsShareAClassicGroupWithThisOne(String assignors) throws Exception {
        String topic = name("mixed-" + assignors.hashCode());
        fixture.broker().topic(topic, 4);
        String group = name("mixing-" + assignors.hashCode());
        Set<String> theirs = ConcurrentHashMap.newKeySet();
        Set<Integer> theirPartitions = ConcurrentHashMap.newKeySet();
        AtomicBoolean ends = new AtomicBoolean();
        Thread kafka = Thread.ofPlatform().start(() -> {
            try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                    Map.of(
                            "bootstrap.servers",
                            fixture.broker().address(),
                            "group.id",
                            group,
                            "auto.offset.reset",
                            "earliest",
                            "heartbeat.interval.ms",
                            "500",
                            "partition.assignment.strategy",
                            assignors),
                    new StringDeserializer(),
                    new StringDeserializer())) {
                consumer.subscribe(List.of(topic));
                while (!ends.get()) {
                    for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
                        theirs.add(record.value());
                        theirPartitions.add(record.partition());
                    }
                }
            }
        });
        try {
            send(topic, 0, 100);
            await().until(() -> theirs.size() == 100);
            theirPartitions.clear();
            AssertSubscriber<Delivery<String, String>> ours = consumer()
                    .join(Membership.of(group, topic).classic())
                    .invoke(Delivery::acknowledge)
                    .subscribe()
                    .withSubscriber(AssertSubscriber.create(Long.MAX_VALUE));
            int sent = 100;
            while (ours.getItems().isEmpty() || theirPartitions.size() > 2) {
                theirPartitions.clear();
                int from = sent;
                send(topic, from, 100);
                sent += 100;
                await().until(() -> ours.getItems().stream()
                                        .filter(it ->
                                                Integer.parseInt(it.record().value()) >= from)
                                        .count()
                                + theirs.stream()
                                        .filter(it -> Integer.parseInt(it) >= from)
                                        .count()
                        >= 100);
            }
            assertThat(theirPartitions).hasSize(2);
            ends.set(true);
            kafka.join();
            send(topic, sent, 100);
            int last = sent;
            await().until(() -> ours.getItems().stream()
                            .filter(it -> Integer.parseInt(it.record().value()) >= last)
                            .count()
                    == 100);
            ours.cancel();
        } finally {
            ends.set(true);
            kafka.join();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPatternTakesTopicsThatAreCreatedLater(boolean isClassic) {
        String prefix = name("wide" + isClassic) + "-";
        fixture.broker().topic(prefix + "one", 1);
        send(prefix + "one", 0, 1);
        Membership all = Membership.matching(name("wide" + isClassic), Pattern.compile(prefix + ".*"))
                .startingAt(Start.latest());
        Steering steering = new Steering();
        AssertSubscriber<Delivery<String, String>> member = consumer()
                .join((isClassic ? all.classic() : all).steeredBy(steering))
                .subscribe()
                .withSubscriber(AssertSubscriber.create(Long.MAX_VALUE));
        awaitPartitions(steering, 1);
        send(prefix + "one", 1, 1);
        fixture.broker().topic(prefix + "two", 1);
        send(prefix + "two", 2, 1);
        member.awaitItems(2, TIMEOUT);
        assertThat(member.getItems()).extracting(it -> it.record().value()).containsExactlyInAnyOrder("1", "2");
        member.cancel();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReturningStaticMemberKeepsItsPartitions(boolean isClassic) {
        String topic = name("static-" + isClassic);
        fixture.broker().topic(topic, 4);
        Membership group = Membership.of(name("statics-" + isClassic), topic);
        Membership plain = isClassic ? group.classic() : group;
        Steering one = new Steering();
        Steering two = new Steering();
        var first = consumer().join(plain.as("one").steeredBy(one)).subscribe().withSubscriber(unbounded());
        var second = consumer().join(plain.as("two").steeredBy(two)).subscribe().withSubscriber(unbounded());
        awaitPartitions(one, 2);
        awaitPartitions(two, 2);
        Set<TopicPartition> had = one.partitions().await().atMost(TIMEOUT);
        first.cancel();
        await().until(() -> !isOpen(one));
        Steering again = new Steering();
        var back = consumer().join(plain.as("one").steeredBy(again)).subscribe().withSubscriber(unbounded());
        awaitPartitions(again, 2);
        assertThat(again.partitions().await().atMost(TIMEOUT)).isEqualTo(had);
        back.cancel();
        second.cancel();
    }

    @Test
    void aStaticMemberWaitsForTheOneWhosePlaceItTakes() {
        String topic = name("replaced");
        fixture.broker().topic(topic, 1);
        Membership one = Membership.of(name("replaced"), topic).as("one");
        Steering before = new Steering();
        Steering after = new Steering();
        var first = consumer().join(one.steeredBy(before)).subscribe().withSubscriber(unbounded());
        awaitPartitions(before, 1);
        var second = consumer().join(one.steeredBy(after)).subscribe().withSubscriber(unbounded());
        first.cancel();
        awaitPartitions(after, 1);
        second.assertNotTerminated();
        second.cancel();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOpenStreamCanBePausedAndSentElsewhere(boolean isGroup) {
        String topic = name("steered-" + isGroup);
        fixture.broker().topic(topic, 2);
        TopicPartition zero = new TopicPartition(topic, 0);
        TopicPartition one = new TopicPartition(topic, 1);
        sendTo(zero, 0, 10);
        sendTo(one, 0, 10);
        Steering wheel = new Steering();
        Multi<ConsumerRecord<String, String>> stream = isGroup
                ? consumer()
                        .join(Membership.of(topic, topic).steeredBy(wheel))
                        .invoke(Delivery::acknowledge)
                        .map(Delivery::record)
                : consumer().read(topic, Start.earliest(), wheel);
        AssertSubscriber<ConsumerRecord<String, String>> items =
                stream.subscribe().withSubscriber(AssertSubscriber.create(Long.MAX_VALUE));
        items.awaitItems(20, TIMEOUT);
        wheel.pause(one).await().atMost(TIMEOUT);
        sendTo(one, 10, 1);
        wheel.seek(zero, 5).await().atMost(TIMEOUT);
        items.awaitItems(25, TIMEOUT);
        assertThat(items.getItems().subList(20, 25))
                .extracting(ConsumerRecord::offset)
                .containsExactly(5L, 6L, 7L, 8L, 9L);
        wheel.resume(one).await().atMost(TIMEOUT);
        items.awaitItems(26, TIMEOUT);
        assertThat(items.getItems().get(25).partition()).isEqualTo(1);
        items.cancel();
        assertThatThrownBy(() -> new Steering().partitions().await().atMost(TIMEOUT))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void readingBeginsAtTheGivenStart() {
        String topic = name("positions");
        TopicPartition partition = fixture.broker().topic(topic, 1);
        Instant now = Instant.now();
        for (int minutes = 10; minutes > 0; minutes--) {
            fixture.client()
                    .producer(new StringSerializer(), new StringSerializer())
                    .send(new ProducerRecord<>(
                            topic, 0, now.minus(Duration.ofMinutes(minutes)).toEpochMilli(), "k", "" + minutes))
                    .await()
                    .atMost(TIMEOUT);
        }
        String group = name("positions");
        consumer()
                .join(Membership.of(group, topic).startingAt(Start.at(Map.of(partition, 4L))))
                .invoke(Delivery::acknowledge)
                .select()
                .first(2)
                .collect()
                .last()
                .await()
                .atMost(TIMEOUT);
        assertThat(first(topic, Start.earliest())).isEqualTo("10");
        assertThat(first(topic, Start.ago(Duration.ofSeconds(330)))).isEqualTo("5");
        assertThat(first(topic, Start.at(now.minus(Duration.ofSeconds(150))))).isEqualTo("2");
        assertThat(first(topic, Start.at(Map.of(partition, 9L)))).isEqualTo("1");
        await().untilAsserted(
                        () -> assertThat(first(topic, Start.committedBy(group))).isEqualTo("4"));
    }

    @Test
    void partitionsThatAProgramChoosesNeedAGroupWithoutMembers() {
        String topic = name("chosen");
        fixture.broker().topic(topic, 2);
        send(topic, 0, 10);
        AssertSubscriber<Delivery<String, String>> member =
                consumer().join(topic, topic).subscribe().withSubscriber(unbounded());
        member.awaitItems(10, TIMEOUT);
        Membership chosen = Membership.ofPartitions(topic, List.of(new TopicPartition(topic, 0)));
        // The commit comes before toUni(), which ends the stream.
        Uni<?> committed = consumer().join(chosen).call(Delivery::commit).toUni();
        assertThatThrownBy(() -> committed.await().atMost(TIMEOUT))
                .isInstanceOf(CommitFailedException.class)
                .hasMessageContaining("has members");
        member.cancel();
        await().ignoreExceptions().until(() -> {
            committed.await().atMost(TIMEOUT);
            return true;
        });
    }

    private static String first(String topic, Start start) {
        return consumer()
                .readToEnd(topic, start)
                .toUni()
                .map(ConsumerRecord::value)
                .await()
                .atMost(TIMEOUT);
    }

    private static boolean isOpen(Steering steering) {
        return steering.partitions()
                .map(all -> true)
                .onFailure()
                .recoverWithItem(false)
                .await()
                .atMost(TIMEOUT);
    }

    private static void awaitPartitions(Steering steering, int count) {
        await().until(() -> steering.partitions()
                        .onFailure()
                        .recoverWithItem(Set.of())
                        .await()
                        .atMost(TIMEOUT)
                        .size()
                == count);
    }

    private static void sendTo(TopicPartition partition, int from, int count) {
        for (int i = from; i < from + count; i++) {
            fixture.client()
                    .producer(new StringSerializer(), new StringSerializer())
                    .send(new ProducerRecord<>(partition.topic(), partition.partition(), "k", "" + i))
                    .await()
                    .atMost(TIMEOUT);
        }
    }

    private static void send(String topic, int from, int count) {
        fixture.client()
                .producer(new StringSerializer(), new StringSerializer())
                .sendAll(Multi.createFrom()
                        .range(from, from + count)
                        .map(i -> new ProducerRecord<>(topic, "k" + i, "" + i)))
                .await()
                .atMost(TIMEOUT);
    }

    private static <T> AssertSubscriber<T> unbounded() {
        return AssertSubscriber.create(Long.MAX_VALUE);
    }

    private static Consumer<String, String> consumer() {
        return fixture.client().consumer(new StringDeserializer(), new StringDeserializer());
    }
}
