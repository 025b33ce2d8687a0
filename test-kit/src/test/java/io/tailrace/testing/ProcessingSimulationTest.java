// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import static io.tailrace.client.OnFailure.deadLetter;
import static io.tailrace.client.OnFailure.retry;
import static io.tailrace.client.RecordFormat.strings;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.Consumer;
import io.tailrace.client.Membership;
import io.tailrace.client.Processing;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.TestOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A processing and a plain stream read a topic that is deleted and created again, through outages that outlast every
 * timeout, and with records at the size limit. Both finish, and skip no record of a topic that still exists. The seed
 * decides the kind of processing, the records and the faults, but not the timing of threads. {@code -Dtailrace.seed=N
 * -Dtailrace.seeds=M} tries others.
 */
@Tag("cluster")
class ProcessingSimulationTest extends ProcessingFixture {
    private static final int MAX_MESSAGE_BYTES = 20_000;

    /** The size of a batch with one record, without its value. */
    private static final int OVERHEAD_BYTES = 76;

    private static final Map<String, String> SETTINGS = Map.of("max.message.bytes", "" + MAX_MESSAGE_BYTES);
    private static final Duration DELIVERY_TIMEOUT = Duration.ofMillis(600);
    private static final Duration WORK_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration LONGEST_TIMEOUT = Duration.ofSeconds(2);

    private enum Kind {
        RECORDS,
        CLASSIC,
        BATCHES,
        TRANSACTIONS
    }

    private enum Fault {
        RECREATION,
        OUTAGE,
        RECREATION_IN_AN_OUTAGE,
        DISCONNECT
    }

    /** The names of the records in the current topic. A value is a name, a space and padding. */
    private final Set<String> expected = new HashSet<>();

    private final Set<String> read = ConcurrentHashMap.newKeySet();
    private int written;

    static IntStream seeds() {
        int first = TestOptions.seed();
        return IntStream.range(first, first + TestOptions.seedCount(Kind.values().length));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void finishesAndSkipsNothing(int seed) {
        Random random = new Random(seed);
        Kind kind = Kind.values()[seed % Kind.values().length];
        List.of("orders", "bills", "dead").forEach(topic -> broker.createTopic(topic, 2, SETTINGS));
        TailraceClient hasty = client(options -> options.withDeliveryTimeout(DELIVERY_TIMEOUT)
                .withRequestTimeout(LONGEST_TIMEOUT)
                .withAutoCreateTopics(false));
        start(kind, hasty);
        writeOrders(random);
        awaitResults();

        List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
        Collections.shuffle(faults, random);
        for (Fault fault : faults) {
            writeOrders(random);
            pause(random.nextInt(40));
            inject(fault, random);
            writeOrders(random);
            awaitResults();
        }

        await(() -> broker.whyUnprocessed("g", "orders").isEmpty());
        assertThat(names("dead")).allMatch(name -> name.startsWith("bad"));
        assertThat(names("bills")).allMatch(name -> name.startsWith("good"));
        if (kind == Kind.TRANSACTIONS) {
            assertThat(names("bills")).doesNotHaveDuplicates();
            assertThat(names("dead")).doesNotHaveDuplicates();
        }
        assertThat(hasty.health().await().atMost(TIMEOUT).failedGroups()).isEmpty();
    }

    private void start(Kind kind, TailraceClient hasty) {
        Consumer<String, String> orders = hasty.consumer(strings(), strings());
        Producer<String, String> bills = hasty.producer(strings(), strings());
        Membership group = kind == Kind.CLASSIC ? Membership.of("g", "orders").classic() : Membership.of("g", "orders");
        Processing<String, String> processing =
                switch (kind) {
                    case RECORDS, CLASSIC -> orders.process(group, order -> work(order, bills::send));
                    case BATCHES ->
                        orders.process(group).inBatches(4, Duration.ofMillis(5), batch -> Multi.createFrom()
                                .iterable(batch)
                                .onItem()
                                .transformToUniAndConcatenate(
                                        order -> work(order, bills::send).replaceWithVoid())
                                .onItem()
                                .ignoreAsUni());
                    case TRANSACTIONS ->
                        orders.process(group)
                                .inTransactions(
                                        bills.withTransactions("billing", LONGEST_TIMEOUT),
                                        (order, tx) -> work(order, tx::send));
                };
        run(processing
                .byKey()
                .withTimeout(WORK_TIMEOUT)
                .onFailure(retry(2, Duration.ofMillis(1)).then(deadLetter("dead")))
                .run());
        orders.read("orders", Start.earliest()).subscribe().with(order -> read.add(name(order.value())), failure::set);
    }

    private Uni<?> work(ConsumerRecord<String, String> order, Function<ProducerRecord<String, String>, Uni<?>> send) {
        calls.incrementAndGet();
        return after(1 + order.offset() % 7)
                .chain(() -> order.value().startsWith("bad")
                        ? Uni.createFrom().failure(new IllegalArgumentException("cannot bill " + order.value()))
                        : send.apply(new ProducerRecord<>("bills", order.key(), order.value())));
    }

    private void writeOrders(Random random) {
        for (int i = 10 + random.nextInt(30); i > 0; i--) {
            String name = (random.nextInt(8) == 0 ? "bad" : "good") + written++;
            int size = random.nextInt(4) == 0 ? MAX_MESSAGE_BYTES - OVERHEAD_BYTES - 60 * random.nextInt(4) : 20;
            broker.write("orders", "k" + random.nextInt(10), name + " ".repeat(size - name.length()));
            expected.add(name);
        }
    }

    private void inject(Fault fault, Random random) {
        switch (fault) {
            case DISCONNECT -> broker.disconnectClients();
            case RECREATION -> recreate(random);
            case OUTAGE, RECREATION_IN_AN_OUTAGE -> {
                broker.setReachable(false);
                pause(LONGEST_TIMEOUT.toMillis() + 200);
                broker.passTime(Duration.ofMinutes(10));
                if (fault == Fault.RECREATION_IN_AN_OUTAGE) {
                    recreate(random);
                }
                broker.setReachable(true);
            }
        }
    }

    /** Replaces the topic by a longer one, in which the old positions are valid offsets. */
    private void recreate(Random random) {
        int before = expected.size();
        broker.deleteTopic("orders");
        expected.clear();
        broker.createTopic("orders", 1 + random.nextInt(3), SETTINGS);
        while (expected.size() < before) {
            writeOrders(random);
        }
    }

    private void awaitResults() {
        await(() -> {
            Set<String> results = new HashSet<>(names("bills"));
            results.addAll(names("dead"));
            return results.containsAll(expected) && read.containsAll(expected);
        });
    }

    private List<String> names(String topic) {
        return values(topic).stream().map(ProcessingSimulationTest::name).toList();
    }

    private static String name(String value) {
        return value.substring(0, value.indexOf(' '));
    }
}
