// SPDX-License-Identifier: Apache-2.0
package io.tailrace.examples;

import static io.tailrace.client.RecordFormat.json;
import static io.tailrace.client.RecordFormat.strings;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Metrics: servers report their load, and a monitor raises an alarm when the average of three reports is high. */
public final class Monitoring {

    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of("localhost:9092"));
        System.out.println("overloaded: " + run(client).await().indefinitely());
        vertx.close();
    }

    /** Returns the first server with a high load. */
    static Uni<String> run(TailraceClient client) {
        Multi<ProducerRecord<String, JsonObject>> reports = Multi.createFrom()
                .items(0.2, 0.9, 0.3, 0.8, 0.95, 0.97)
                .onItem()
                .transformToMultiAndConcatenate(
                        load -> Multi.createFrom().items(report("web", load / 2), report("db", load)));
        return client.producer(strings(), json(JsonObject.class))
                .sendAll(reports)
                .chain(() -> client.consumer(strings(), json(JsonObject.class))
                        .read("load", Start.earliest()) // a stream without an end: new reports follow as they arrive
                        .group()
                        .by(ConsumerRecord::key)
                        .onItem()
                        .transformToMultiAndMerge(server -> server.group()
                                .intoLists()
                                .of(3)
                                .filter(three -> average(three) > 0.8)
                                .map(high -> server.key()))
                        .toUni());
    }

    private static double average(List<ConsumerRecord<String, JsonObject>> reports) {
        return reports.stream()
                .mapToDouble(report -> report.value().getDouble("load"))
                .average()
                .orElse(0);
    }

    private static ProducerRecord<String, JsonObject> report(String server, double load) {
        return new ProducerRecord<>("load", server, new JsonObject().put("load", load));
    }
}
