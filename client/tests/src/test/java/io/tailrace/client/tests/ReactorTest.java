// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.reactor.KafkaReceiver;
import io.tailrace.client.reactor.KafkaSender;
import io.tailrace.client.reactor.ReceiverOptions;
import io.tailrace.client.reactor.SenderOptions;
import io.tailrace.client.reactor.SenderRecord;
import io.tailrace.client.reactor.SenderResult;
import io.tailrace.client.reactor.TransactionManager;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Programs for client/reactor, as its README and earlier releases have them. */
class ReactorTest extends InMemoryFixture {

    private static SenderRecord<String, String, Void> record(String topic, String value) {
        return SenderRecord.create(new ProducerRecord<>(topic, value), null);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aChainThatEndsWithCloseWritesItsRecords(boolean stopsOnError) {
        KafkaSender<String, String> sender =
                KafkaSender.create(SenderOptions.<String, String>create(Map.of("bootstrap.servers", address()))
                        .stopOnError(stopsOnError));
        List<SenderResult<Void>> results = new CopyOnWriteArrayList<>();

        sender.send(Flux.range(0, 10).map(i -> record(orders, "order " + i)))
                .doOnNext(results::add)
                .then(sender.close())
                .block(TIMEOUT);

        assertThat(results).hasSize(10).allMatch(result -> result.exception() == null);
        assertThat(values(orders)).hasSize(10);
    }

    @Test
    @Tag("slow")
    void exactlyOnceContinuesAfterAnOutageInWhichItsTransactionExpires() {
        Map<String, Object> properties =
                Map.of("group.id", group, "auto.offset.reset", "earliest", "transactional.id", "billing-1");
        KafkaSender<String, String> sender = KafkaSender.create(client, SenderOptions.create(properties));
        TransactionManager transactions = sender.transactionManager();
        AtomicBoolean hasSent = new AtomicBoolean();
        Sinks.Empty<Void> outageIsOver = Sinks.empty();
        List<Throwable> failures = new CopyOnWriteArrayList<>();
        write("pen");
        Disposable billing = KafkaReceiver.create(
                        client,
                        ReceiverOptions.<String, String>create(properties).subscription(List.of(orders)))
                .receiveExactlyOnce(transactions)
                .concatMap(batch -> sender.send(batch.map(order -> record("bills", order.value())))
                        .doOnComplete(() -> hasSent.set(true))
                        .then(outageIsOver.asMono())
                        .then(transactions.commit()))
                .doOnError(failures::add)
                .onErrorResume(cause -> transactions.abort().then(Mono.error(cause)))
                .retry()
                .subscribe();
        try {
            await(hasSent::get);

            broker.setReachable(false);
            broker.passTime(Duration.ofSeconds(150));
            broker.setReachable(true);
            outageIsOver.tryEmitEmpty();
            write("ink");

            await(() -> values("bills").contains("ink"));
        } finally {
            billing.dispose();
        }
        assertThat(values("bills")).containsExactly("pen", "ink");
        assertThat(failures).isNotEmpty().noneMatch(ProducerFencedException.class::isInstance);
    }
}
