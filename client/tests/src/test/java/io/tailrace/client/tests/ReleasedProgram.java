// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static io.tailrace.client.OnFailure.deadLetter;
import static io.tailrace.client.OnFailure.retry;
import static io.tailrace.client.RecordFormat.strings;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.KafkaProperties;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.reactor.KafkaReceiver;
import io.tailrace.client.reactor.KafkaSender;
import io.tailrace.client.reactor.ReceiverOptions;
import io.tailrace.client.reactor.SenderOptions;
import io.tailrace.client.reactor.SenderRecord;
import io.tailrace.client.reactor.TransactionManager;
import io.tailrace.testing.InMemoryBroker;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import reactor.core.publisher.Flux;

/** A program as users wrote it for release 0.2.0. {@link ReleasedApiTest} compiles it against that release. Do not change it. */
public final class ReleasedProgram {

    private static final Duration TIMEOUT = Duration.ofSeconds(120);

    private ReleasedProgram() {}

    public static List<String> run(Vertx vertx, InMemoryBroker broker) {
        Map<String, Object> properties =
                Map.of("bootstrap.servers", broker.address(), "group.id", "copiers", "auto.offset.reset", "earliest");
        KafkaSender<String, String> sender = KafkaSender.create(SenderOptions.create(properties));
        sender.send(Flux.range(0, 10)
                        .map(i -> SenderRecord.create(new ProducerRecord<String, String>("orders", "order " + i), i)))
                .then(sender.close())
                .block(TIMEOUT);
        int orders = broker.records("orders").size();

        TailraceClient client = TailraceClient.create(vertx, new KafkaProperties(properties).options());
        client.consumer(strings(), strings())
                .process("billing", "orders")
                .inParallel(4)
                .byPartition()
                .onFailure(retry(1, Duration.ofMillis(1)).then(deadLetter("dead")))
                .inTransactions(
                        client.producer(strings(), strings()),
                        (order, tx) -> order.value().equals("order 3")
                                ? Uni.createFrom().failure(new IllegalArgumentException())
                                : tx.send(new ProducerRecord<>("bills", order.value())))
                .run()
                .subscribe()
                .with(ended -> {});
        client.consumer(strings(), strings())
                .read("bills", Start.earliest())
                .select()
                .first(9)
                .collect()
                .last()
                .await()
                .atMost(TIMEOUT);

        KafkaSender<String, String> copier = KafkaSender.create(client, SenderOptions.create(properties));
        TransactionManager transactions = copier.transactionManager();
        KafkaReceiver.create(
                        client,
                        ReceiverOptions.<String, String>create(properties).subscription(List.of("bills")))
                .receiveExactlyOnce(transactions)
                .concatMap(bills -> copier.send(bills.map(bill ->
                                SenderRecord.create(new ProducerRecord<String, String>("copies", bill.value()), 0)))
                        .then(transactions.commit())
                        .thenReturn(true))
                .takeUntil(committed -> broker.records("copies").size() >= 9)
                .blockLast(TIMEOUT);
        return List.of(
                orders + " orders",
                broker.records("bills").size() + " bills",
                "dead: " + broker.awaitRecords("dead", 1).get(0).value(),
                broker.awaitRecords("copies", 9).size() + " copies");
    }
}
