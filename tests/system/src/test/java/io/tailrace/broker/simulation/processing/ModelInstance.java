// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.processing;

import io.smallrye.mutiny.Uni;
import io.tailrace.broker.simulation.platform.Scheduler;
import io.tailrace.broker.simulation.platform.SimProcess;
import io.tailrace.broker.simulation.platform.SimVertx;
import io.tailrace.broker.simulation.processing.Script.Fate;
import io.tailrace.broker.simulation.processing.Script.Input;
import io.tailrace.broker.simulation.processing.Script.Mode;
import io.tailrace.broker.simulation.processing.Script.Theme;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.OnFailure;
import io.tailrace.client.OpenTransaction;
import io.tailrace.client.Processing;
import io.tailrace.client.RecordFormat;
import io.tailrace.client.ShareGroup;
import io.tailrace.client.SharedRecord;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** One process of the application, with the real client. Its work follows the script, and reports to the contract. */
final class ModelInstance {

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(80);

    final int host;

    private final Scheduler scheduler;
    private final Script script;
    private final Contract contract;
    private final int[] attempts;
    private final SimProcess process;
    private final Vertx vertx;
    private final Context context;
    private TailraceClient client;

    /** @param attempts the number of calls for each record, which all instances share */
    ModelInstance(Scheduler scheduler, Script script, Contract contract, int host, int[] attempts) {
        this.scheduler = scheduler;
        this.script = script;
        this.contract = contract;
        this.host = host;
        this.attempts = attempts;
        process = new SimProcess(scheduler, host, () -> 0);
        vertx = SimVertx.create(process);
        context = VertxInternals.of(vertx).newContext();
        context.runOnContext(
                go -> run().subscribe().with(ended -> {}, failure -> scheduler.violation("FAILED", failure)));
    }

    private Uni<Void> run() {
        client = TailraceClient.create(
                vertx, ClientOptions.of("model:1").withMaxFetchBytes(script.maxBufferedBytes / 4));
        var consumer = client.consumer(RecordFormat.strings(), new ByteArrayDeserializer());
        if (script.processesShares) {
            return consumer.process(ShareGroup.of("g", ModelBroker.INPUT), record -> work(List.of(record)))
                    .inParallel(script.parallelism)
                    .onFailure(OnFailure.retry(2, Duration.ofMillis(100)).then(OnFailure.deadLetter("dead")))
                    .run();
        }
        if (script.mode == Mode.SHARES) {
            return consumer.share("g", ModelBroker.INPUT)
                    .onItem()
                    .transformToUni(this::share)
                    .merge(script.parallelism)
                    .onItem()
                    .ignoreAsUni();
        }
        Processing<String, byte[]> processing = consumer.process(
                        "g", ModelBroker.INPUT, record -> work(List.of(record)))
                .inParallel(script.parallelism);
        if (script.mode == Mode.BATCHES) {
            processing = processing
                    .inBatches(script.batchSize, Duration.ofMillis(50), this::work)
                    .batchesInParallel(script.parallelism);
        } else if (script.mode == Mode.TRANSACTIONS) {
            var producer = client.producer(RecordFormat.strings(), new ByteArraySerializer());
            processing = script.batchSize == 1
                    ? processing.inTransactions(producer, (record, tx) -> transact(List.of(record), tx))
                    : processing.inTransactionalBatches(producer, script.batchSize, this::transact);
        }
        processing = switch (script.ordering) {
            case KEY -> processing.byKey();
            case PARTITION -> processing.byPartition();
            case NONE -> processing.inAnyOrder();
        };
        if (script.theme == Theme.TIMEOUTS) {
            processing = processing.withTimeout(Duration.ofMillis(Script.TIMEOUT_MS));
        }
        return processing
                .withMaxBufferedBytes(script.maxBufferedBytes)
                .onFailure(
                        script.theme == Theme.BLOCKED_KEYS
                                ? OnFailure.retryForever(Duration.ofSeconds(15), Duration.ofSeconds(30))
                                : OnFailure.retry(2, Duration.ofMillis(100)).then(OnFailure.deadLetter("dead")))
                .run();
    }

    private Uni<Void> share(SharedRecord<String, byte[]> shared) {
        return work(List.of(shared.record()))
                .onItemOrFailure()
                .transformToUni((done, failure) -> failure == null
                        ? shared.accept()
                        : input(shared.record()).fate() == Fate.POISON ? shared.reject() : shared.release());
    }

    private Uni<?> transact(List<ConsumerRecord<String, byte[]>> records, OpenTransaction<String, byte[]> tx) {
        return work(records).chain(() -> Uni.join()
                .all(records.stream()
                        .map(record -> tx.send(new ProducerRecord<>(
                                "bills", record.key(), Arrays.copyOf(record.value(), Integer.BYTES))))
                        .toList())
                .andFailFast());
    }

    private Input input(ConsumerRecord<String, byte[]> record) {
        return script.input(ByteBuffer.wrap(record.value()));
    }

    private Uni<Void> work(List<ConsumerRecord<String, byte[]>> records) {
        List<Input> call = records.stream().map(this::input).toList();
        Fate fate =
                call.stream().map(this::nextFate).max(Comparator.naturalOrder()).orElseThrow();
        contract.started(host, call);
        if (fate == Fate.QUEUED) {
            // A cancellation does not remove the task from its executor.
            return Uni.createFrom()
                    .<Void>item(() -> {
                        contract.ended(host, call);
                        throw new IllegalStateException("late");
                    })
                    .runSubscriptionOn(task -> vertx.setTimer(4L * Script.TIMEOUT_MS, due -> task.run()));
        }
        long workMs = fate == Fate.HANGS
                ? Integer.MAX_VALUE
                : fate == Fate.SLOW ? 25_000 : call.get(0).workMs();
        return Uni.createFrom()
                .<Void>emitter(result -> {
                    Runnable end = () -> {
                        if (fate != Fate.GOOD && fate != Fate.SLOW) {
                            result.fail(new IllegalStateException(fate.name()));
                            return;
                        }
                        if (script.mode != Mode.TRANSACTIONS) {
                            call.forEach(input -> contract.finished(host, input));
                        }
                        result.complete(null);
                    };
                    if (workMs == 0) {
                        end.run();
                    } else {
                        long timer = vertx.setTimer(workMs, due -> end.run());
                        result.onTermination(() -> vertx.cancelTimer(timer));
                    }
                })
                .onTermination()
                .invoke(() -> contract.ended(host, call));
    }

    private Fate nextFate(Input input) {
        int attempt = ++attempts[input.id()];
        boolean applies =
                switch (input.fate()) {
                    case GOOD, POISON -> true;
                    case FLAKY -> attempt <= 1 + input.id() % 2;
                    case HANGS, QUEUED, SLOW -> attempt == 1;
                    case BLOCKED -> !contract.areHealthyRecordsFinished();
                };
        return applies ? input.fate() : Fate.GOOD;
    }

    void stop() {
        long sinceMs = scheduler.nowMs();
        context.runOnContext(go -> client.close(CLOSE_TIMEOUT)
                .subscribe()
                .with(
                        closed -> {
                            if (scheduler.nowMs() - sinceMs > CLOSE_TIMEOUT.toMillis() - 6_000
                                    && script.theme != Theme.SLOW_CALLS) {
                                scheduler.violation(
                                        "SLOW_CLOSE: instance " + host + " has waited for its whole timeout");
                            }
                        },
                        failure -> scheduler.violation("FAILED", failure)));
    }

    void kill() {
        process.exit();
        contract.killed(host);
    }
}
