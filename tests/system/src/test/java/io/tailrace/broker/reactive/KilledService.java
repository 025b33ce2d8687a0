// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.Membership;
import io.tailrace.client.Producer;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Random;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Reads orders in two groups until it is killed: one writes a bill for each, in transactions; the other works on them by key, and notes in a file when work begins and ends. The arguments are the bootstrap address, the
 * number of this instance, and the file.
 */
public final class KilledService {

    private KilledService() {}

    public static void main(String[] args) throws IOException {
        TailraceClient client = TailraceClient.create(Vertx.vertx(), ClientOptions.of(args[0]));
        Consumer<String, String> consumer = client.consumer(new StringDeserializer(), new StringDeserializer());
        Producer<String, String> producer = client.producer(new StringSerializer(), new StringSerializer())
                .withTransactions("billing-" + args[1], Duration.ofSeconds(20));
        consumer.processInTransactions(Membership.of("billing", "orders"), producer, (order, tx) -> after(
                                1 + new Random(order.offset()).nextInt(30))
                        .chain(() -> tx.send(new ProducerRecord<>("bills", order.key(), order.value()))))
                .subscribe()
                .with(done -> {}, KilledService::end);
        OutputStream file =
                Files.newOutputStream(Path.of(args[2]), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        consumer.process("working", "orders", order -> {
                    note(file, 'b', order);
                    return after(1 + order.offset() % 5).invoke(() -> note(file, 'd', order));
                })
                .inParallel(16)
                .byKey()
                .run()
                .subscribe()
                .with(done -> {}, KilledService::end);
    }

    private static Uni<Void> after(long ms) {
        return Uni.createFrom().voidItem().onItem().delayIt().by(Duration.ofMillis(ms));
    }

    private static void end(Throwable failure) {
        System.out.println("ended by " + failure);
        Runtime.getRuntime().halt(1);
    }

    /** In one call, so that a kill leaves whole lines. */
    private static synchronized void note(OutputStream file, char what, ConsumerRecord<String, String> order) {
        try {
            file.write("%s %d %d %d %s\n"
                    .formatted(what, System.currentTimeMillis(), order.partition(), order.offset(), order.value())
                    .getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
