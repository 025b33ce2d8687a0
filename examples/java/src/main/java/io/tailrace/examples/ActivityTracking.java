// SPDX-License-Identifier: Apache-2.0
package io.tailrace.examples;

import static io.tailrace.client.RecordFormat.json;
import static io.tailrace.client.RecordFormat.strings;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Activity tracking: a website records each view of a page, and a report counts the views of the last day. */
public final class ActivityTracking {

    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of("localhost:9092"));
        System.out.println("views: " + run(client).await().indefinitely());
        vertx.close();
    }

    /** Returns the number of views of each page. */
    static Uni<Map<String, Long>> run(TailraceClient client) {
        // The key is the user, so that the views of one user stay in order.
        Multi<ProducerRecord<String, JsonObject>> views = Multi.createFrom()
                .items(view("ann", "/"), view("ann", "/shoes"), view("bob", "/"), view("ann", "/cart"));
        return client.producer(strings(), json(JsonObject.class)).sendAll(views).chain(() -> client.consumer(
                        strings(), json(JsonObject.class))
                .readToEnd("views", Start.ago(Duration.ofDays(1)))
                .collect()
                .with(groupingBy(view -> view.value().getString("page"), counting())));
    }

    private static ProducerRecord<String, JsonObject> view(String user, String page) {
        return new ProducerRecord<>("views", user, new JsonObject().put("page", page));
    }
}
