// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.smallrye.config.PropertiesConfigSource;
import io.smallrye.config.SmallRyeConfigBuilder;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.smallrye.reactive.messaging.kafka.Record;
import io.smallrye.reactive.messaging.kafka.api.IncomingKafkaRecordMetadata;
import io.smallrye.reactive.messaging.kafka.api.OutgoingKafkaRecordMetadata;
import io.tailrace.client.ClientHealth;
import io.tailrace.client.ClientMeters;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Delivery;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.messaging.TailraceConnector;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.spi.context.storage.ContextLocal;
import io.vertx.core.spi.metrics.ClientMetrics;
import io.vertx.core.spi.metrics.VertxMetrics;
import io.vertx.core.spi.tracing.SpanKind;
import io.vertx.core.spi.tracing.TagExtractor;
import io.vertx.core.spi.tracing.VertxTracer;
import io.vertx.core.tracing.TracingPolicy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.eclipse.microprofile.config.Config;
import org.eclipse.microprofile.reactive.messaging.Message;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The integrations around the reactive client: metrics, traces, probes, and frameworks with words of their own. */
class ReactiveSurroundingsIT {

    private static final ContextLocal<String> SPAN = ContextLocal.registerLocal(String.class);
    private static final Queue<String> measured = new ConcurrentLinkedQueue<>();
    private static final List<String> spans = new CopyOnWriteArrayList<>();

    @RegisterExtension
    private static final ReactiveFixture fixture = new ReactiveFixture(() -> Vertx.builder()
            .withMetrics(options -> new Meters())
            .withTracer(options -> new Tracer())
            .build());

    private static Producer<String, String> producer() {
        return fixture.client().producer(new StringSerializer(), new StringSerializer());
    }

    private static void send(String topic, int records) {
        Uni.join()
                .all(IntStream.range(0, records)
                        .mapToObj(i -> producer().send(new ProducerRecord<>(topic, "v" + i)))
                        .toList())
                .andFailFast()
                .await()
                .atMost(TIMEOUT);
    }

    @Test
    void requestsAreSeenByTheMetricsOfVertx() {
        fixture.broker().topic("measured", 1);
        send("measured", 1);
        assertThat(measured).contains("tailrace-produce PRODUCE", "tailrace-produce answered");
    }

    @Test
    void aTraceGoesAlongWithTheRecord() {
        fixture.broker().topic("traced", 1);
        send("traced", 1);
        var work = fixture.client()
                .consumer(new StringDeserializer(), new StringDeserializer())
                .process("tracers", "traced", record -> {
                    spans.add("work " + Vertx.currentContext().getLocal(SPAN));
                    return Uni.createFrom().voidItem();
                })
                .run()
                .subscribe()
                .with(ended -> {});
        await().until(() -> spans.contains("end of process traced"));
        work.cancel();
        assertThat(spans).containsSubsequence("send traced", "process traced after send traced");
        assertThat(spans).containsSubsequence("work process traced", "end of process traced");
    }

    @Test
    void healthReportsTheLagAndTheOldestOpenRecord() {
        fixture.broker().topic("healthy", 1);
        send("healthy", 10);
        AssertSubscriber<Delivery<String, String>> member = fixture.client()
                .consumer(new StringDeserializer(), new StringDeserializer())
                .join("patients", "healthy")
                .subscribe()
                .withSubscriber(AssertSubscriber.create(5));
        member.awaitItems(5, TIMEOUT);
        member.getItems().subList(0, 3).forEach(Delivery::acknowledge);
        await().until(() -> !health().oldestOpen().isZero());
        ClientHealth health = health();
        assertThat(health.isReachable()).isTrue();
        assertThat(health.reading()).singleElement().satisfies(reading -> {
            assertThat(reading.group()).contains("patients");
            assertThat(reading.position()).isEqualTo(3);
            assertThat(reading.lag()).isEqualTo(7);
        });
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        new ClientMeters(fixture.client()).bindTo(meters);
        await().until(() -> meters.find("tailrace.client.oldest.open").gauge() != null);
        assertThat(meters.get("tailrace.client.oldest.open").gauge().value()).isPositive();
        assertThat(meters.get("tailrace.client.lag")
                        .tags("group", "patients", "topic", "healthy", "partition", "0")
                        .gauge()
                        .value())
                .isEqualTo(7);
        member.cancel();
    }

    private static ClientHealth health() {
        return fixture.client().health().await().atMost(TIMEOUT);
    }

    @Test
    void healthSaysWhyNoBrokerAnswers() {
        TailraceClient lost = TailraceClient.create(fixture.vertx(), ClientOptions.of("localhost:1"));
        ClientHealth health = lost.health().await().atMost(TIMEOUT);
        assertThat(health.isReachable()).isFalse();
        assertThat(health.trouble().orElseThrow()).contains("localhost");
        lost.close().await().atMost(TIMEOUT);
    }

    @Test
    void channelsOfSmallRyeReadAndWriteWithTheSettingsOfItsOwnConnector() throws Exception {
        fixture.broker().topic("orders", 1);
        fixture.broker().topic("refused", 1);
        TailraceConnector connector = new TailraceConnector(fixture.vertx());
        Multi.createFrom()
                .<Message<?>>items(
                        Message.of("good"),
                        Message.of(Record.of("k", "bad")),
                        Message.of("good")
                                .addMetadata(OutgoingKafkaRecordMetadata.builder()
                                        .withKey("last")
                                        .build()))
                .subscribe(sending(connector, channel("outgoing", "topic", "orders")));

        Multi<Message<?>> received = Multi.createFrom()
                .publisher(receiving(
                        connector,
                        channel(
                                "orders",
                                "group.id",
                                "channels",
                                "auto.offset.reset",
                                "earliest",
                                "failure-strategy",
                                "dead-letter-queue",
                                "dead-letter-queue.topic",
                                "refused")));
        List<String> keys = received.onItem()
                .transformToUniAndConcatenate(message -> Uni.createFrom()
                        .completionStage(
                                message.getPayload().equals("good")
                                        ? message.ack()
                                        : message.nack(new IllegalStateException("no such order")))
                        .replaceWith(String.valueOf(message.getMetadata(IncomingKafkaRecordMetadata.class)
                                .orElseThrow()
                                .getKey())))
                .select()
                .first(3)
                .collect()
                .asList()
                .await()
                .atMost(TIMEOUT);
        assertThat(keys).containsExactly("null", "k", "last");
        connector.close();

        ConsumerRecord<String, String> letter = fixture.client()
                .consumer(new StringDeserializer(), new StringDeserializer())
                .read("refused", Start.earliest())
                .toUni()
                .await()
                .atMost(TIMEOUT);
        assertThat(letter.value()).isEqualTo("bad");
        assertThat(letter.headers().lastHeader("dead-letter-reason").value())
                .isEqualTo("no such order".getBytes(UTF_8));
        assertThat(committed("channels")).containsValue(3L);
    }

    @Test
    void aChannelRefusesSettingsThatItDoesNotKeep() {
        Config config = channel("orders", "group.id", "g", "failure-strategy", "delayed-retry-topic");
        assertThatThrownBy(() -> new TailraceConnector(fixture.vertx()).getPublisher(config))
                .hasMessageContaining("channel orders: failure-strategy=delayed-retry-topic is not supported");
    }

    @Test
    void aCopyOfAChannelReadsItsTopicWithNullForUndecodableValues() {
        fixture.broker().topic("copied", 1);
        fixture.client()
                .producer(new StringSerializer(), new StringSerializer())
                .sendAll(Multi.createFrom()
                        .items("four", "four bytes are no long", "12345678")
                        .map(value -> new ProducerRecord<>("copied", value)))
                .await()
                .atMost(TIMEOUT);
        TailraceConnector connector = new TailraceConnector(fixture.vertx());
        List<Boolean> areRead = Multi.createFrom()
                .publisher(receiving(
                        connector,
                        channel(
                                "copied$1",
                                "group.id",
                                "copies",
                                "auto.offset.reset",
                                "earliest",
                                "value.deserializer",
                                "org.apache.kafka.common.serialization.LongDeserializer",
                                "fail-on-deserialization-failure",
                                "false")))
                .map(message -> message.getPayload() != null)
                .select()
                .first(3)
                .collect()
                .asList()
                .await()
                .atMost(TIMEOUT);
        assertThat(areRead).containsExactly(false, false, true);
        connector.close();
    }

    /** Returns the configuration that the framework gives a connector for {@code mp.messaging.incoming.NAME.*}. */
    private static Config channel(String name, String... settings) {
        Map<String, String> all = new HashMap<>(Map.of(
                "channel-name", name, "bootstrap.servers", fixture.broker().address()));
        for (int i = 0; i < settings.length; i += 2) {
            all.put(settings[i], settings[i + 1]);
        }
        return new SmallRyeConfigBuilder()
                .withSources(new PropertiesConfigSource(all, "channel", 100))
                .build();
    }

    @SuppressWarnings("unchecked") // as the framework does
    private static Flow.Subscriber<Message<?>> sending(TailraceConnector connector, Config config) {
        return (Flow.Subscriber<Message<?>>) connector.getSubscriber(config);
    }

    @SuppressWarnings("unchecked") // as the framework does
    private static Flow.Publisher<Message<?>> receiving(TailraceConnector connector, Config config) {
        return (Flow.Publisher<Message<?>>) connector.getPublisher(config);
    }

    private static Map<TopicPartition, Long> committed(String group) {
        return fixture.client().admin().committed(group).await().atMost(TIMEOUT);
    }

    private static final class Meters implements VertxMetrics {

        @Override
        public ClientMetrics<?, ?, ?> createClientMetrics(SocketAddress remote, String type, String namespace) {
            return new ClientMetrics<Object, Object, Object>() {

                @Override
                public void requestBegin(Object request, String uri, Object about) {
                    measured.add(namespace + " " + uri);
                }

                @Override
                public void responseEnd(Object request, long bytes) {
                    measured.add(namespace + " answered");
                }
            };
        }
    }

    private static final class Tracer implements VertxTracer<String, String> {

        @Override
        public <R> String sendRequest(
                Context context,
                SpanKind kind,
                TracingPolicy policy,
                R request,
                String operation,
                BiConsumer<String, String> headers,
                TagExtractor<R> tags) {
            spans.add(operation);
            headers.accept("trace", operation);
            return operation;
        }

        @Override
        public <R> String receiveRequest(
                Context context,
                SpanKind kind,
                TracingPolicy policy,
                R request,
                String operation,
                Iterable<Map.Entry<String, String>> headers,
                TagExtractor<R> tags) {
            for (Map.Entry<String, String> header : headers) {
                if (header.getKey().equals("trace")) {
                    spans.add(operation + " after " + header.getValue());
                }
            }
            context.putLocal(SPAN, operation);
            return operation;
        }

        @Override
        public <R> void sendResponse(
                Context context, R response, String span, @Nullable Throwable failure, TagExtractor<R> tags) {
            spans.add("end of " + span);
        }
    }
}
