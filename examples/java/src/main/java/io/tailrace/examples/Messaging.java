// SPDX-License-Identifier: Apache-2.0
package io.tailrace.examples;

import static io.tailrace.client.OnFailure.deadLetter;
import static io.tailrace.client.OnFailure.retry;
import static io.tailrace.client.RecordFormat.strings;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.time.Duration;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Messaging: a shop queues its mails, and workers deliver them. A mail that fails three times becomes a dead letter. */
public final class Messaging {

    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of("localhost:9092"));
        System.out.println("not delivered: " + run(client).await().indefinitely());
        vertx.close();
    }

    /** Returns the address of the first mail that cannot be delivered. */
    static Uni<String> run(TailraceClient client) {
        // Start this in as many programs as you like: each mail goes to one worker of the group.
        Cancellable worker = client.consumer(strings(), strings())
                .process("senders", "outbox", Messaging::deliver)
                .inParallel(64)
                .onFailure(retry(2, Duration.ofMillis(100)).then(deadLetter("outbox-dead")))
                .run()
                .subscribe()
                .with(ended -> {}, failure -> System.err.println("the worker has stopped: " + failure));

        Multi<ProducerRecord<String, String>> mails = Multi.createFrom()
                .items("ann@example.com", "nowhere", "bob@example.com")
                .map(address -> new ProducerRecord<>("outbox", address, "Your order is on its way."));
        return client.producer(strings(), strings())
                .sendAll(mails)
                .chain(() -> client.consumer(strings(), strings())
                        .read("outbox-dead", Start.earliest())
                        .toUni())
                .map(ConsumerRecord::key)
                .onTermination()
                .invoke(worker::cancel);
    }

    private static Uni<Void> deliver(ConsumerRecord<String, String> mail) {
        return mail.key().contains("@")
                ? Uni.createFrom().voidItem() // call your mail service here
                : Uni.createFrom().failure(new IllegalArgumentException("no address: " + mail.key()));
    }
}
