// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import static io.tailrace.client.RecordFormat.strings;
import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Processing;
import io.tailrace.client.Producer;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

@Tag("slow")
final class ProcessingLifecycleTest extends StarterFixture {

    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    /** Copies each order to "bills", once the test lets it finish. */
    static final class Billing {

        final List<String> begun = new CopyOnWriteArrayList<>();
        final CompletableFuture<Void> mayFinish = new CompletableFuture<>();

        @Bean
        Processing<String, String> billOrders(TailraceClient client) {
            Producer<String, String> bills = client.producer(strings(), strings());
            return client.consumer(strings(), strings()).process("billing", "orders", order -> {
                begun.add(order.value());
                return Uni.createFrom()
                        .completionStage(mayFinish.copy())
                        .chain(() -> bills.send(new ProducerRecord<>("bills", order.value())));
            });
        }
    }

    /** Closes the application during the work on an order. */
    private void closeDuringWork(ConfigurableApplicationContext context, Billing billing) {
        broker.write("orders", null, "first");
        until(() -> !billing.begun.isEmpty());
        ProcessingLifecycle lifecycle = context.getBean(ProcessingLifecycle.class);
        CompletableFuture<Void> closed = CompletableFuture.runAsync(context::close);
        until(() -> !lifecycle.isRunning());
        assertThat(closed).isNotDone();
        billing.mayFinish.complete(null);
        assertThat(closed).succeedsWithin(TIMEOUT);
        assertThat(broker.records("bills")).extracting(ConsumerRecord::value).containsExactly("first");
        assertThat(broker.committed("billing")).containsEntry(ORDERS, 1L);
    }

    @Test
    void runningWorkFinishesAndCommitsBeforeTheApplicationStops() {
        application
                .withPropertyValues("tailrace.shutdown-timeout=1h")
                .withBean(Billing.class)
                .run(context -> closeDuringWork(context, context.getBean(Billing.class)));
    }

    @Test
    void anApplicationsOwnClientAndSubscriptionEndGracefullyToo() {
        Vertx vertx = Vertx.vertx();
        TailraceClient own = TailraceClient.create(vertx, ClientOptions.of(broker.address()));
        application
                .withPropertyValues("tailrace.shutdown-timeout=1h")
                .withBean(Vertx.class, () -> vertx, bean -> bean.setDestroyMethodName("close"))
                .withBean(TailraceClient.class, () -> own)
                .run(context -> {
                    Billing billing = new Billing();
                    CompletableFuture<Void> run = billing.billOrders(own).run().subscribeAsCompletionStage();
                    closeDuringWork(context, billing);
                    assertThat(run).succeedsWithin(TIMEOUT);
                });
    }

    @Test
    void workThatOutlastsTheTimeoutStaysUncommitted() {
        application
                .withPropertyValues("tailrace.shutdown-timeout=100ms")
                .withBean(Billing.class)
                .run(context -> {
                    broker.write("orders", null, "endless");
                    until(() -> !context.getBean(Billing.class).begun.isEmpty());
                });
        assertThat(broker.committed("billing").getOrDefault(ORDERS, 0L)).isZero();
    }

    @Test
    void aStoppedApplicationCanSendAndContinuesWhenItStartsAgain() {
        application.withBean(Billing.class).run(context -> {
            Billing billing = context.getBean(Billing.class);
            billing.mayFinish.complete(null);
            broker.write("orders", null, "first");
            broker.awaitProcessed("billing", "orders");

            context.stop();
            TailraceClient client = context.getBean(TailraceClient.class);
            assertThat(client.admin().group("billing").await().atMost(TIMEOUT).members())
                    .isEmpty();
            client.producer(strings(), strings())
                    .send(new ProducerRecord<>("orders", "second"))
                    .await()
                    .atMost(TIMEOUT);

            context.start();
            broker.awaitProcessed("billing", "orders");
            assertThat(billing.begun).containsExactly("first", "second");
        });
    }

    record Farewell(TailraceClient client) implements DisposableBean {

        @Override
        public void destroy() {
            client.producer(strings(), strings())
                    .send(new ProducerRecord<>("farewells", "bye"))
                    .subscribe()
                    .with(sent -> {});
        }
    }

    @Test
    void aRecordThatABeanSendsAtItsDestructionIsWritten() {
        application.withBean(Farewell.class).run(context -> assertThat(context).hasNotFailed());
        assertThat(broker.records("farewells")).hasSize(1);
    }

    @Test
    void withoutAutoStartupNoProcessingJoinsItsGroup() {
        application
                .withPropertyValues("tailrace.auto-startup=false")
                .withBean(Billing.class)
                .run(context -> {
                    TailraceClient client = context.getBean(TailraceClient.class);
                    assertThat(client.unjoinedGroups().await().atMost(TIMEOUT)).isEmpty();
                    assertThat(broker.committed("billing")).isEmpty();
                    assertThat(client.health().await().atMost(TIMEOUT).reading())
                            .isEmpty();
                });
    }

    static final class FailingTwice {

        final List<String> begun = new CopyOnWriteArrayList<>();

        @Bean
        Processing<String, String> failing(TailraceClient client) {
            return client.consumer(strings(), strings()).process("billing", "orders", order -> {
                begun.add(order.value());
                return begun.size() <= 2
                        ? Uni.createFrom().failure(new IllegalStateException("the bank is down"))
                        : Uni.createFrom().voidItem();
            });
        }
    }

    @Test
    void aFailedProcessingStartsAgainWithItsRecord() {
        application
                .withPropertyValues("tailrace.restart-delay=50ms")
                .withBean(FailingTwice.class)
                .run(context -> {
                    broker.write("orders", null, "first");
                    until(() -> broker.committed("billing").getOrDefault(ORDERS, 0L) == 1);
                    assertThat(context.getBean(FailingTwice.class).begun).containsExactly("first", "first", "first");
                    until(() -> context.getBean(TailraceClient.class)
                            .health()
                            .await()
                            .atMost(TIMEOUT)
                            .isHealthy());
                });
    }

    @Test
    void declaredTopicsAreCreatedBeforeTheProcessingsStartAndThenStayUnchanged() {
        for (int partitions : List.of(5, 7)) {
            application
                    .withPropertyValues("tailrace.create-declared-topics=true")
                    .withBean(NewTopic.class, () -> new NewTopic("orders", Optional.of(partitions), Optional.empty()))
                    .withBean(Billing.class)
                    .run(context -> assertThat(context.getBean(TailraceClient.class)
                                    .admin()
                                    .topic("orders")
                                    .await()
                                    .atMost(TIMEOUT)
                                    .partitions())
                            .hasSize(5));
        }
    }

    static final class Idle {

        @Bean
        Processing<String, String> withoutWork(TailraceClient client) {
            return client.consumer(strings(), strings()).process("billing", "orders");
        }
    }

    @Test
    void aProcessingWithoutWorkStopsTheStartAndIsNamed() {
        application.withBean(Idle.class).run(context -> assertThat(context)
                .getFailure()
                .hasStackTraceContaining("the bean withoutWork cannot run: there is no work"));
    }
}
