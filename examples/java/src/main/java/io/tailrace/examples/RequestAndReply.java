// SPDX-License-Identifier: Apache-2.0
package io.tailrace.examples;

import static io.tailrace.client.RecordFormat.strings;

import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Request and reply: a shop asks a service for prices. The key of each request comes back with its reply. */
public final class RequestAndReply {
    private final Producer<String, String> producer;
    private final CompletableFuture<Object> positioned = new CompletableFuture<>();
    private final Map<String, CompletableFuture<String>> waiting = new ConcurrentHashMap<>();

    /** Each instance of the shop reads all replies, and ignores those that it does not wait for. */
    private RequestAndReply(TailraceClient client) {
        producer = client.producer(strings(), strings());
        client.consumer(strings(), strings())
                .read("price-replies", Start.latest(), positioned::complete)
                .filter(reply -> reply.key() != null)
                .subscribe()
                .with(
                        reply -> Optional.ofNullable(waiting.get(reply.key()))
                                .ifPresent(caller -> caller.complete(reply.value())),
                        failure -> {
                            positioned.obtrudeException(failure);
                            waiting.values().forEach(caller -> caller.completeExceptionally(failure));
                        });
    }

    /** A reader would miss a reply that is written before it has its position, so the request waits for that. */
    private Uni<String> ask(String item) {
        return Uni.createFrom().deferred(() -> {
            String id = UUID.randomUUID().toString();
            CompletableFuture<String> reply = new CompletableFuture<>();
            waiting.put(id, reply);
            return Uni.createFrom()
                    .completionStage(positioned.copy())
                    .chain(() -> producer.send(new ProducerRecord<>("price-requests", id, item)))
                    .chain(() -> Uni.createFrom().completionStage(reply.orTimeout(30, TimeUnit.SECONDS)))
                    .onTermination()
                    .invoke(() -> waiting.remove(id));
        });
    }

    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of("localhost:9092"));
        System.out.println(run(client).await().indefinitely());
        vertx.close();
    }

    static Uni<List<String>> run(TailraceClient client) {
        Producer<String, String> replies = client.producer(strings(), strings());
        Cancellable service = client.consumer(strings(), strings())
                .process(
                        "pricing",
                        "price-requests",
                        request -> replies.send(new ProducerRecord<>(
                                "price-replies",
                                request.key(),
                                request.value() + " costs "
                                        + 10 * request.value().length())))
                .inAnyOrder()
                .run()
                .subscribe()
                .with(ended -> {}, failure -> System.err.println("the service has stopped: " + failure));

        RequestAndReply shop = new RequestAndReply(client);
        return Uni.join()
                .all(shop.ask("lamp"), shop.ask("table"))
                .andFailFast()
                .onTermination()
                .invoke(service::cancel);
    }
}
