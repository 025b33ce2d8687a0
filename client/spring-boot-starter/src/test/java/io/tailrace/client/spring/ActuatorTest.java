// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import static io.tailrace.client.RecordFormat.strings;
import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.eventually;
import static io.tailrace.support.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientMeters;
import io.tailrace.client.Processing;
import io.tailrace.client.Producer;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.spi.VertxTracerFactory;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.context.annotation.Bean;

final class ActuatorTest extends StarterFixture {

    static final class Billing {

        /** Returns to the record's context after a step on another thread, as the guide shows. */
        @Bean
        Processing<String, String> billOrders(TailraceClient client) {
            Producer<String, String> bills = client.producer(strings(), strings());
            return client.consumer(strings(), strings()).process("billing", "orders", order -> {
                Context own = Vertx.currentContext();
                return Uni.createFrom()
                        .item(Integer.parseInt(order.value()))
                        .onItem()
                        .delayIt()
                        .by(Duration.ofMillis(1))
                        .emitOn(task -> own.runOnContext(go -> task.run()))
                        .chain(apples -> bills.send(new ProducerRecord<>("bills", apples + " apples")));
            });
        }
    }

    @Test
    void healthIsDownAfterAProcessingHasFailed() {
        application
                .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
                .withBean(Billing.class)
                .run(context -> {
                    HealthIndicator indicator = context.getBean("tailraceHealthIndicator", HealthIndicator.class);
                    eventually(() -> assertThat(indicator.health().getStatus()).isEqualTo(Status.UP));
                    broker.write("orders", null, "no number");
                    eventually(() -> {
                        Health health = indicator.health();
                        assertThat(health.getStatus()).isEqualTo(Status.DOWN);
                        assertThat(health.getDetails()).containsEntry("failedGroups", Set.of("billing"));
                    });
                });
    }

    @Test
    void propertiesTurnHealthAndObservationsOff() {
        application
                .withBean(ObservationRegistry.class, ObservationRegistry::create)
                .withPropertyValues("management.health.defaults.enabled=false", "tailrace.observation.enabled=false")
                .run(context -> assertThat(context)
                        .doesNotHaveBean("tailraceHealthIndicator")
                        .doesNotHaveBean(VertxTracerFactory.class)
                        .hasSingleBean(ClientMeters.class));
    }

    @Test
    void anApplicationWithoutActuatorGetsOnlyTheClient() {
        application
                .withClassLoader(new FilteredClassLoader(
                        "org.springframework.boot.health", "org.springframework.boot.actuate", "io.micrometer.core"))
                .run(context -> assertThat(context)
                        .hasSingleBean(TailraceClient.class)
                        .doesNotHaveBean("tailraceHealthIndicator")
                        .doesNotHaveBean("tailraceMeters")
                        .doesNotHaveBean(VertxTracerFactory.class));
    }

    /** Stands for a tracer. The trace of an observation is the names of all that have led to it. */
    private static final class Paths implements ObservationHandler<Observation.Context> {

        final List<String> ended = new CopyOnWriteArrayList<>();

        @Override
        public boolean supportsContext(Observation.Context context) {
            return true;
        }

        @Override
        public void onStart(Observation.Context context) {
            String parent = context instanceof ReceiverContext<?> received
                    ? read(received)
                    : context.getParentObservation() == null
                            ? ""
                            : context.getParentObservation().getContextView().get("path");
            String path = parent + ">" + context.getContextualName();
            context.put("path", path);
            if (context instanceof SenderContext<?> sent) {
                write(sent, path);
            }
        }

        private static <C> String read(ReceiverContext<C> context) {
            return context.getGetter().get(context.getCarrier(), "path");
        }

        private static <C> void write(SenderContext<C> context, String path) {
            context.getSetter().set(context.getCarrier(), "path", path);
        }

        @Override
        public void onStop(Observation.Context context) {
            ended.add(context.get("path"));
        }
    }

    /** Logging and HTTP clients take their trace from the current observation. */
    @Test
    void theRecordsObservationIsCurrentInItsWork() {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(any -> true);
        List<String> names = new CopyOnWriteArrayList<>();
        Runnable note =
                () -> names.add(registry.getCurrentObservation().getContext().getContextualName());
        application.withBean(ObservationRegistry.class, () -> registry).run(context -> {
            broker.write("orders", null, "3");
            var consumer = context.getBean(TailraceClient.class).consumer(strings(), strings());
            for (Processing<String, String> processing : List.of(
                    consumer.process("blocking", "orders").blocking(order -> note.run()),
                    consumer.process("reactive", "orders", order -> Uni.createFrom()
                            .voidItem()
                            .invoke(note)))) {
                processing.run().subscribe().with(ended -> {}, failure -> names.add(failure.toString()));
            }
            until(() -> names.size() == 2);
            assertThat(names).containsOnly("process orders");
        });
    }

    @Test
    void aTraceContinuesFromARequestThroughTheRecordToTheWorksSend() {
        Paths paths = new Paths();
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(paths);
        application
                .withBean(ObservationRegistry.class, () -> registry)
                .withBean(Billing.class)
                .run(context -> {
                    Observation.createNotStarted("request", registry)
                            .contextualName("post")
                            .observe(() -> context.getBean(TailraceClient.class)
                                    .producer(strings(), strings())
                                    .send(new ProducerRecord<>("orders", "3"))
                                    .await()
                                    .atMost(TIMEOUT));
                    until(() -> paths.ended.size() == 4);
                    assertThat(paths.ended)
                            .containsExactlyInAnyOrder(
                                    ">post",
                                    ">post>send orders",
                                    ">post>send orders>process orders",
                                    ">post>send orders>process orders>send bills");
                });
    }
}
