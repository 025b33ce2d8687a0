// SPDX-License-Identifier: Apache-2.0
package io.tailrace.examples;

import static io.tailrace.client.RecordFormat.strings;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TopicExistsException;

/** Log aggregation: services write their logs to one topic, which keeps them for a week and is searched for errors. */
public final class LogAggregation {

    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of("localhost:9092"));
        run(client).await().indefinitely().forEach(System.out::println);
        vertx.close();
    }

    /** Returns the errors of the last hour. */
    static Uni<List<String>> run(TailraceClient client) {
        String week = String.valueOf(Duration.ofDays(7).toMillis());
        Multi<ProducerRecord<String, String>> lines = Multi.createFrom()
                .items(
                        new ProducerRecord<>("logs", "web", "INFO 200 GET /cart"),
                        new ProducerRecord<>("logs", "billing", "ERROR the database does not respond"),
                        new ProducerRecord<>("logs", "web", "ERROR 500 POST /order"));
        return client.admin()
                .createTopic("logs", 3, -1, Map.of("retention.ms", week))
                .onFailure(TopicExistsException.class)
                .recoverWithNull()
                .chain(() -> client.producer(strings(), strings()).sendAll(lines))
                .chain(() -> client.consumer(strings(), strings())
                        .readToEnd("logs", Start.ago(Duration.ofHours(1)))
                        .filter(line -> line.value().startsWith("ERROR"))
                        .map(line -> line.key() + ": " + line.value())
                        .collect()
                        .asList());
    }
}
