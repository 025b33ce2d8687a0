// SPDX-License-Identifier: Apache-2.0
package io.tailrace.examples;

import static io.tailrace.client.RecordFormat.json;
import static io.tailrace.client.RecordFormat.strings;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Stream processing: each order becomes one bill, exactly once, even if this program is killed and started again. */
public final class StreamProcessing {

    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of("localhost:9092"));
        run(client).await().indefinitely().forEach(System.out::println);
        vertx.close();
    }

    /** Returns the first two bills. */
    static Uni<List<String>> run(TailraceClient client) {
        // A bill becomes readable in the same transaction that marks its order as done.
        Cancellable billing = client.consumer(strings(), json(JsonObject.class))
                .process("billing", "orders")
                .byKey()
                .inTransactions(client.producer(strings(), strings()), (order, tx) -> {
                    int total =
                            order.value().getInteger("pieces") * order.value().getInteger("price");
                    return tx.send(new ProducerRecord<>("bills", order.key(), order.key() + " pays " + total));
                })
                .run()
                .subscribe()
                .with(ended -> {}, failure -> System.err.println("orders are not billed any more: " + failure));

        Multi<ProducerRecord<String, JsonObject>> orders =
                Multi.createFrom().items(order("ann", 2, 30), order("bob", 1, 45));
        return client.producer(strings(), json(JsonObject.class))
                .sendAll(orders)
                .chain(() -> client.consumer(strings(), strings())
                        .read("bills", Start.earliest())
                        .map(bill -> bill.value())
                        .select()
                        .first(2)
                        .collect()
                        .asList())
                .onTermination()
                .invoke(billing::cancel);
    }

    private static ProducerRecord<String, JsonObject> order(String customer, int pieces, int price) {
        return new ProducerRecord<>(
                "orders", customer, new JsonObject().put("pieces", pieces).put("price", price));
    }
}
