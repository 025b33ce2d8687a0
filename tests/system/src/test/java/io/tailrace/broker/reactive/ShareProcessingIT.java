// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.client.RecordFormat.strings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.share.ShareClients;
import io.tailrace.client.ClientMeters;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.ClientSecurity;
import io.tailrace.client.Consumer;
import io.tailrace.client.OnFailure;
import io.tailrace.client.Processing;
import io.tailrace.client.RecordFormat;
import io.tailrace.client.ShareGroup;
import io.tailrace.client.SharedRecord;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.Eventually;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** A processing and a stream as members of share groups. */
@Tag("share-groups")
class ShareProcessingIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @TempDir
    static Path dir;

    private static BrokerFixture node;
    private static Vertx vertx;

    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> gate = new CompletableFuture<>();
    private TailraceClient client;
    private Consumer<String, String> consumer;
    private ShareGroup group;

    /** The name of the test's group and of its topic. */
    private String name;

    @BeforeAll
    static void start() throws Exception {
        node = ShareClients.start(dir, "group.share.min.record.lock.duration.ms", "1000");
        vertx = Vertx.vertx();
    }

    @AfterAll
    static void stop() {
        BrokerFixture.await(vertx.close());
        node.close();
    }

    @BeforeEach
    void connect(TestInfo test) {
        name = test.getTestMethod().orElseThrow().getName();
        group = ShareGroup.of(name, name).withLockDuration(Duration.ofHours(1));
        client = TailraceClient.create(vertx, ClientOptions.of(node.address()));
        consumer = client.consumer(strings(), strings());
        get(client.admin().createTopic(name, 1));
    }

    @AfterEach
    void disconnect() {
        gate.complete(null);
        List<Throwable> seen = List.copyOf(failures);
        get(client.close());
        assertThat(seen).isEmpty();
    }

    private static <T> T get(Uni<T> result) {
        return result.await().atMost(TIMEOUT);
    }

    private void until(Callable<Boolean> condition) {
        Eventually.await().atMost(TIMEOUT).until(() -> !failures.isEmpty() || condition.call());
        assertThat(failures).isEmpty();
    }

    /** Each record has its first letter as its key. */
    private void send(String... values) {
        get(client.producer(strings(), strings())
                .sendAll(Multi.createFrom()
                        .items(values)
                        .map(value -> new ProducerRecord<>(name, value.substring(0, 1), value))));
    }

    private void run(Processing<?, ?> processing) {
        processing.run().subscribe().with(ended -> {}, failures::add);
    }

    private long lag() {
        return get(client.admin().lag(group)).get(new TopicPartition(name, 0));
    }

    private void note(ConsumerRecord<String, String> job) {
        calls.add(job.value() + "/" + Processing.attempt(job));
        if (job.value().equals("bad")) {
            throw new IllegalStateException("bad job");
        }
    }

    private Uni<Void> hold(ConsumerRecord<String, String> job) {
        note(job);
        return Uni.createFrom().completionStage(gate.copy());
    }

    @Test
    void aWorkerLocksOnlyWhatItCanStartAndReportsItsHealth() {
        send("a", "b", "c", "d", "e");
        assertThat(lag()).as("before the first member").isEqualTo(5);
        run(consumer.process(group, this::hold).inParallel(2).withStallTimeout(Duration.ofMillis(1)));
        until(() -> calls.size() == 2 && get(client.health()).lag() == 5);
        assertThat(get(client.health()).trouble().orElseThrow()).contains("offset 0 has been unfinished");

        run(consumer.process(group).blocking(this::note));
        until(() -> lag() == 2);
        assertThat(get(client.admin().lag(name)).values()).containsExactly(2L);
        assertThat(get(client.admin().group(name)).members()).hasSize(2);
        gate.complete(null);
        until(() -> lag() == 0 && get(client.health()).isHealthy());
        assertThat(calls).containsExactlyInAnyOrder("a/1", "b/1", "c/1", "d/1", "e/1");
    }

    @Test
    void aStreamAndAProcessingSurviveARestartOfTheNode() {
        send("a", "b", "c", "d");
        consumer.share(group)
                .onItem()
                .transformToUni(job -> hold(job.record()).chain(job::accept))
                .merge(2)
                .subscribe()
                .with(done -> {}, failures::add);
        ShareGroup other = ShareGroup.of(name + "2", name);
        run(consumer.process(other, this::hold).inParallel(2));
        until(() -> calls.size() == 4);
        node.restart();
        gate.complete(null);
        until(() -> lag() == 0 && get(client.admin().lag(other)).containsValue(0L));
        assertThat(calls).containsExactlyInAnyOrder("a/1", "b/1", "c/1", "d/1", "a/1", "b/1", "c/1", "d/1");
    }

    @Test
    void aBackoffSurvivesRestartsOfTheWorkerAndTheNode() {
        Processing<String, String> worker = consumer.process(
                        group.withBackoff(Duration.ofHours(1), Duration.ofHours(1)))
                .blocking(this::note)
                .inParallel(1)
                .onFailure(OnFailure.redeliver());
        send("bad");
        // A due record would come before a newer one.
        for (String job : List.of("x", "y", "z")) {
            send(job);
            run(worker);
            until(() -> calls.contains(job + "/1"));
            get(client.leaveGroups(TIMEOUT));
            if (job.equals("y")) {
                node.restart();
            }
        }
        assertThat(calls).containsExactly("bad/1", "x/1", "y/1", "z/1");
        assertThat(lag()).isEqualTo(1);
    }

    @Test
    void theLastDeliveryTakesTheNextStepAndItsKeyWaits() {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        new ClientMeters(client).bindTo(meters);
        send("bad", "b2");
        run(consumer.process(group.withDeliveryLimit(3).withBackoff(Duration.ofMillis(20), Duration.ofSeconds(1)))
                .blocking(this::note)
                .byKey()
                .onFailure(OnFailure.redeliver().then(OnFailure.deadLetter(name + "-dead"))));
        until(() -> lag() == 0);
        assertThat(calls).containsExactly("bad/1", "bad/2", "bad/3", "b2/1");
        assertThat(get(consumer.read(name + "-dead", Start.earliest()).toUni()).value())
                .isEqualTo("bad");
        assertThat(meters.get("tailrace.client.retries").counter().count()).isEqualTo(2);
        assertThat(meters.get("tailrace.client.dead.letters").counter().count()).isEqualTo(1);
    }

    @Test
    void onlyTheBadRecordOfABatchGoesToTheGroupsDeadLetters() {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        new ClientMeters(client).bindTo(meters);
        send("bad", "x", "y");
        get(client.admin().configure(group.withDeliveryLimit(2).withDeadLetters("dlq." + name)));
        assertThat(get(client.admin().groupSettings(name))).containsEntry("share.delivery.count.limit", "2");
        run(consumer.process(group)
                .inBlockingBatches(3, Duration.ofMillis(50), jobs -> jobs.forEach(this::note))
                .onFailure(OnFailure.redeliver()));
        until(() -> lag() == 0);
        assertThat(calls)
                .as("the batch, each record alone, and the second delivery")
                .containsExactly("bad/1", "bad/2", "x/2", "y/2", "bad/2");
        assertThat(get(consumer.readToEnd("dlq." + name, Start.earliest())
                        .map(ConsumerRecord::value)
                        .collect()
                        .asList()))
                .containsExactly("bad");
        assertThat(meters.get("tailrace.client.dead.letters").counter().count()).isEqualTo(1);
        assertThat(meters.find("tailrace.client.skipped").counter()).isNull();
    }

    @Test
    void abortedRecordsAreNotDelivered() throws Exception {
        new ShareClients(node).configure(name, "share.auto.offset.reset", "earliest");
        assertThatThrownBy(() -> get(client.producer(strings(), strings())
                        .inTransaction(tx -> tx.send(new ProducerRecord<>(name, "aborted"))
                                .onItem()
                                .failWith(() -> new IllegalStateException("abort")))))
                .hasMessage("abort");
        send("committed");
        assertThat(get(consumer.share(name, name).toUni()).record().value()).isEqualTo("committed");
    }

    @Test
    void theRecordsBeforeAnUnreadableOneFinish() {
        send("1", "2", "x");
        var numbers = client.consumer(strings(), RecordFormat.json(Integer.class))
                .share(group)
                .onItem()
                .transformToUni(job -> Uni.createFrom()
                        .voidItem()
                        .onItem()
                        .delayIt()
                        .by(Duration.ofMillis(100))
                        .chain(job::accept))
                .merge(4);
        assertThatThrownBy(() -> get(numbers.collect().last())).isInstanceOf(RecordDeserializationException.class);
        assertThat(lag()).isEqualTo(1);
    }

    @Test
    void aFailureWithoutARuleStopsTheWorkerAndKeepsTheRecord() {
        send("bad");
        assertThatThrownBy(
                        () -> get(consumer.process(group).blocking(this::note).run()))
                .hasMessage("bad job");
        assertThat(get(client.health()).failedGroups()).containsExactly(name);
        assertThat(lag()).isEqualTo(1);
    }

    @Test
    void impossibleSettingsAreExplained() {
        assertThatThrownBy(
                        () -> consumer.process(group, this::hold).byPartition().run())
                .hasMessageContaining("use a consumer group");
        assertThatThrownBy(() -> consumer.process(name, name, this::hold)
                        .onFailure(OnFailure.redeliver())
                        .run())
                .hasMessageContaining("needs a ShareGroup");
        assertThatThrownBy(() -> get(consumer.process(group.withDeliveryLimit(99), this::hold)
                        .run()))
                .hasMessageContaining("share.delivery.count.limit");
    }

    @Test
    void aLockOutlivesTheLoginOfItsConnection(@TempDir Path own) throws Exception {
        try (BrokerFixture secured = BrokerFixture.start(
                own,
                "listeners",
                "SASL_PLAINTEXT://127.0.0.1:0",
                "sasl.enabled.mechanisms",
                "PLAIN",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_ada=secret;",
                "share.coordinator.state.topic.num.partitions",
                "1",
                "connections.max.reauth.ms",
                "3000")) {
            get(client.close());
            client = TailraceClient.create(
                    vertx,
                    ClientOptions.of(secured.address("SASL_PLAINTEXT"))
                            .withSecurity(
                                    ClientSecurity.none().with(new ClientSecurity.Login("PLAIN", "ada", "secret"))));
            send("a");
            var jobs = client.consumer(strings(), strings())
                    .share(ShareGroup.of(name, name))
                    .subscribe()
                    .withSubscriber(AssertSubscriber.create(1))
                    .awaitItems(1, TIMEOUT);
            Thread.sleep(3_100);
            assertThat(get(jobs.getItems().getFirst().tryAccept())).isTrue();
            get(client.close());
        }
    }

    @Test
    void aLostLockFailsNoOtherAcknowledgement() {
        send("a");
        List<SharedRecord<String, String>> taken = new CopyOnWriteArrayList<>();
        var slow = consumer.share(group.withLockDuration(Duration.ofSeconds(1)))
                .invoke(job -> taken.add(job))
                .subscribe()
                .withSubscriber(AssertSubscriber.create(1));
        until(() -> taken.size() == 1);
        // This member restores the long locks, and gets the record when its short one has expired.
        var other = consumer.share(group)
                .subscribe()
                .withSubscriber(AssertSubscriber.create(1))
                .awaitItems(1, TIMEOUT);
        send("b", "c", "d");
        slow.request(3);
        until(() -> taken.size() == 4);
        assertThat(get(Uni.join()
                        .all(taken.stream().map(SharedRecord::tryAccept).toList())
                        .andFailFast()))
                .containsExactly(false, true, true, true);
        assertThat(get(other.getItems().getFirst().tryAccept())).isTrue();
    }

    @Test
    void aLostLockCancelsWorkThatIsOrderedByKey() {
        send("a1", "a2");
        run(consumer.process(
                        group,
                        job -> calls.isEmpty()
                                ? hold(job).onCancellation().invoke(() -> calls.add("cancelled"))
                                : Uni.createFrom().item(calls.add(job.value())))
                .byKey());
        until(() -> calls.size() == 1);
        node.restart();
        until(() -> lag() == 0);
        assertThat(calls).containsExactly("a1/1", "cancelled", "a1", "a2");
    }
}
