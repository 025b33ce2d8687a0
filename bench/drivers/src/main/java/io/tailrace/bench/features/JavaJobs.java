// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import static io.tailrace.client.RecordFormat.strings;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.LiveTable;
import io.tailrace.client.Requests;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The jobs of the reactive Java client, with its defaults. It is the client of the bench's own build. */
final class JavaJobs {

    static final Job PRODUCE = Job.of("the Java client", trial -> {
        String topic = trial.newTopic(Map.of());
        var producer = client(trial).producer(new ByteArraySerializer(), new ByteArraySerializer());
        try (var records = KafkaJobs.records(trial, topic)) {
            trial.timed(() -> await(producer.sendAll(Multi.createFrom().items(records))));
        }
        trial.expectInputIn(topic);
    });

    static final Job CONSUME = Job.of("the Java client", trial -> {
        var records = consumer(trial).readToEnd(trial.source(), Start.earliest());
        trial.timed(trial.input().checksum(), () -> checksum(records.map(ConsumerRecord::value)));
    });

    static final Job SHARE = Job.of("the Java client", trial -> {
        Multi<String> values = consumer(trial)
                .share(UUID.randomUUID().toString(), trial.source())
                .onItem()
                .transformToUni(it -> it.accept().replaceWith(it.record().value()))
                .merge(1_000);
        trial.timed(trial.input().checksum(), () -> {
            // The worker stays in its group until its client closes, as a service's does.
            CompletableFuture<Long> all = new CompletableFuture<>();
            LongSummaryStatistics seen = new LongSummaryStatistics();
            values.subscribe()
                    .with(
                            value -> {
                                seen.accept(Input.checksum(value));
                                if (seen.getCount() == trial.input().size()) {
                                    all.complete(seen.getSum());
                                }
                            },
                            all::completeExceptionally);
            return await(Uni.createFrom().completionStage(all));
        });
    });

    static final Job TABLE = Job.of("the Java client", trial -> {
        String topic = trial.source();
        Consumer<String, String> consumer = consumer(trial);
        trial.timed(trial.input().checksum(), () -> {
            try (LiveTable<String, String> table = consumer.table(topic, Long.MAX_VALUE)) {
                await(table.ready());
                return table.toMap().values().stream()
                        .mapToLong(Input::checksum)
                        .sum();
            }
        });
    });

    static final Job GET = Job.of("the Java client", trial -> {
        String topic = trial.source();
        var values = client(trial).currentValues(url(trial), strings(), strings());
        List<Input.Row> rows = trial.input().sample(trial.repeats(HttpJobs.GETS));
        await(values.get(topic, "0"));
        trial.timed(
                Input.checksum(rows),
                () -> checksum(
                        each(rows, 1, row -> values.get(topic, "" + row.id()).map(ConsumerRecord::value))));
    });

    static final Job APPEND_TO_STREAM = Job.of("the Java client", trial -> {
        String topic = trial.newTopic(Map.of("durable.streams.enable", "true"));
        var streams = client(trial).durableStreams(topic, "application/json", strings(), strings());
        trial.timed(trial.input().checksum(), () -> {
            await(each(trial.input().rows().toList(), 1, row -> streams.append("one", row.json()))
                    .onItem()
                    .ignoreAsUni());
            return Input.checksum(String.join("", await(streams.read("one")).values()));
        });
    });

    static final Job REQUEST = Job.of("the Java client", trial -> {
        Requests<String, String, String> requests =
                client(trial).requests(startService(trial), strings(), strings(), strings());
        Multi<String> answers = each(
                trial.input().rows().toList(),
                KafkaJobs.REQUESTS_IN_FLIGHT,
                row -> requests.request("" + row.id(), row.json()));
        trial.timed(trial.input().checksum(), () -> checksum(answers));
    });

    private JavaJobs() {}

    /** Starts a service that answers each request with its value, and returns its topic when it has answered once. */
    static String startService(Trial trial) throws Exception {
        String topic = trial.newTopic(Map.of());
        TailraceClient service = client(trial);
        CompletableFuture<Void> running = service.consumer(strings(), strings())
                .process(topic, topic)
                .byKey()
                .answering(service.producer(strings(), strings()), strings(), (request, tx) -> Uni.createFrom()
                        .item(request.value()))
                .run()
                .subscribeAsCompletionStage();
        trial.atEnd(() -> {
            await(service.close(Trial.TIMEOUT));
            running.get(Trial.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        });
        // The request has a client of its own, so that its reader adds no work to the measurement.
        TailraceClient first = client(trial);
        await(first.requests(topic, strings(), strings(), strings())
                .request("first", "")
                .eventually(() -> first.close()));
        return topic;
    }

    static TailraceClient client(Trial trial) {
        TailraceClient client = TailraceClient.create(
                trial.site().vertx(), ClientOptions.of(trial.target().bootstrap()));
        trial.atEnd(() -> await(client.close()));
        return client;
    }

    static String url(Trial trial) {
        return "http://" + trial.http().address();
    }

    static <T> T await(Uni<T> result) {
        return result.await().atMost(Trial.TIMEOUT);
    }

    private static Consumer<String, String> consumer(Trial trial) {
        return client(trial).consumer(strings(), strings());
    }

    private static <T> Multi<T> each(List<Input.Row> rows, int inFlight, Function<Input.Row, Uni<? extends T>> call) {
        return Multi.createFrom()
                .iterable(rows)
                .onItem()
                .<T>transformToUni(call)
                .merge(inFlight);
    }

    private static long checksum(Multi<String> values) {
        return await(values.collect().with(Collectors.summingLong(Input::checksum)));
    }
}
