// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static io.tailrace.client.RecordFormat.strings;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.config.PropertiesConfigSource;
import io.smallrye.config.SmallRyeConfigBuilder;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.Producer;
import io.tailrace.client.RecordFormat;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.messaging.TailraceConnector;
import io.tailrace.client.reactor.KafkaReceiver;
import io.tailrace.client.reactor.ReceiverOptions;
import io.tailrace.client.reactor.ReceiverRecord;
import io.tailrace.support.Eventually;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.eclipse.microprofile.config.Config;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;

/** The application that the guides' examples assume. Its work fails for the value "bad". */
public abstract class Recipe {

    /** The guides' record. */
    public record Order(String state) {

        @Override
        public String toString() {
            return state;
        }
    }

    /** The guides' database. */
    public static final class Repository {

        private final List<String> saved = new CopyOnWriteArrayList<>();

        public void save(Object value) {
            if (value.toString().equals("bad")) {
                throw new IllegalArgumentException("bad");
            }
            saved.add(value.toString());
        }

        public void markFailed(String key, Throwable cause) {
            saved.add(key + " has failed");
        }
    }

    protected static final Logger log = LoggerFactory.getLogger(Recipe.class);

    protected final Repository repository = new Repository();
    protected Vertx vertx;
    protected TailraceClient client;
    protected Producer<String, String> producer;
    protected Consumer<String, String> consumer;
    protected TailraceConnector connector;
    protected Postgres database;
    private String address;

    protected abstract void run() throws Exception;

    final void runWith(Vertx shared, String broker, Postgres postgres) throws Exception {
        vertx = shared;
        address = broker;
        database = postgres;
        client = TailraceClient.create(vertx, ClientOptions.of(broker));
        producer = client.producer(strings(), strings());
        consumer = client.consumer(strings(), strings());
        connector = new TailraceConnector(vertx);
        run();
    }

    // What the examples call

    protected Uni<Void> handle(ConsumerRecord<?, ?> record) {
        return insert(List.of(record));
    }

    protected Mono<Void> handle(ReceiverRecord<?, ?> record) {
        return Mono.fromRunnable(() -> repository.save(record.value()));
    }

    protected Uni<Void> greet(ConsumerRecord<?, ?> record) {
        return handle(record);
    }

    protected Uni<Void> send(ConsumerRecord<?, ?> mail) {
        return handle(mail);
    }

    protected Uni<Void> insert(List<? extends ConsumerRecord<?, ?>> records) {
        return ClientFixture.done().invoke(() -> records.forEach(record -> repository.save(record.value())));
    }

    protected static String bill(Order order) {
        return "bill for " + order;
    }

    protected static AvroOrder bill(AvroOrder order) {
        return avroOrder("bill for " + order.get(0));
    }

    protected static ProducerRecord<String, String> bill(ConsumerRecord<String, String> order) {
        return new ProducerRecord<>(order.topic() + "-bills", order.value());
    }

    // What their surroundings call

    protected static AvroOrder avroOrder(String item) {
        return new AvroOrder(item, 1);
    }

    protected static <T> T await(Uni<T> result) {
        return ClientFixture.await(result);
    }

    protected static void start(Uni<?> processing) {
        processing.subscribe().with(ended -> {}, failure -> log.warn("a recipe has stopped", failure));
    }

    protected void write(String topic, String... values) {
        Stream.of(values).forEach(value -> await(producer.send(new ProducerRecord<>(topic, "mira", value))));
    }

    /** Writes orders, and returns a consumer for them. */
    protected Consumer<String, Order> orders(String topic, String... states) {
        Stream.of(states).forEach(state -> write(topic, "{\"state\":\"" + state + "\"}"));
        return client.consumer(strings(), RecordFormat.tolerantJson(Order.class));
    }

    protected KafkaReceiver<String, String> receiver(String group, String topic) {
        return KafkaReceiver.create(
                client,
                ReceiverOptions.<String, String>create(new HashMap<String, Object>(properties(group)))
                        .subscription(List.of(topic)));
    }

    protected Config channel(String name, String... settings) {
        Map<String, String> all = new HashMap<>(properties(name));
        all.put("channel-name", name);
        Stream.of(settings).map(setting -> setting.split("=", 2)).forEach(pair -> all.put(pair[0], pair[1]));
        return new SmallRyeConfigBuilder()
                .withSources(new PropertiesConfigSource(all, "channel", 100))
                .build();
    }

    private Map<String, String> properties(String group) {
        return Map.of("bootstrap.servers", address, "group.id", group, "auto.offset.reset", "earliest");
    }

    protected void expectCalls(String... values) {
        Eventually.eventually(() -> assertThat(repository.saved).containsExactly(values));
    }

    protected void expectRecord(String topic, String text) {
        assertThat(await(consumer.read(topic, Start.earliest()).toUni()).value())
                .contains(text);
    }
}
