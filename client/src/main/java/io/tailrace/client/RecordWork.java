// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.tailrace.client.OnFailure.Step;
import io.tailrace.client.internal.consume.RecordDecoder;
import io.tailrace.client.internal.produce.Outgoing;
import io.tailrace.client.internal.produce.Writer;
import io.tailrace.client.internal.records.RawRecord;
import io.tailrace.client.internal.runtime.Bridge;
import io.tailrace.client.internal.runtime.Traces;
import io.vertx.core.Context;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The code that all kinds of {@link Processing} share: it calls the application's work, and applies failure rules. It
 * runs only on the subscriber's context.
 */
record RecordWork<K, V>(
        Bridge bridge, Context user, RecordDecoder<K, V> records, Writer deadLetters, FailureLog failures) {

    /** Deserializes the record when subscribed, and calls the work unless the record is skipped. */
    Uni<?> call(RawRecord raw, Function<? super ConsumerRecord<K, V>, ? extends Uni<?>> work) {
        return records.decode(raw)
                .chain(record -> record == null
                        ? Uni.createFrom().voidItem()
                        : work.apply(record).replaceWithVoid());
    }

    /** Like {@link #call(RawRecord, Function)}, for a batch. */
    Uni<?> call(List<RawRecord> batch, Function<? super List<ConsumerRecord<K, V>>, ? extends Uni<?>> work) {
        return records.decodeAll(batch)
                .chain(readable -> readable.isEmpty()
                        ? Uni.createFrom().voidItem()
                        : work.apply(readable).replaceWithVoid());
    }

    /** Returns work that is cancelled and fails if it takes longer than the timeout. */
    Uni<?> within(@Nullable Duration timeout, Uni<?> work) {
        if (timeout == null) {
            return work;
        }
        return Uni.createFrom().<Void>emitter(result -> {
            long timer = user.owner().setTimer(timeout.toMillis(), late -> result.fail(timedOut(timeout)));
            Cancellable running = work.subscribe().with(done -> result.complete(null), result::fail);
            result.onTermination(() -> {
                user.owner().cancelTimer(timer);
                running.cancel();
            });
        });
    }

    static TimeoutException timedOut(Duration timeout) {
        return new TimeoutException("the work did not finish within " + timeout.toMillis() + " ms");
    }

    /** Like {@link #run(Uni, Consumer)}, as a part of the record's trace. */
    void run(RawRecord raw, Uni<?> work, Consumer<@Nullable Throwable> onEnd) {
        if (!bridge.traces().isOn()) {
            run(work, onEnd);
            return;
        }
        Traces.Work traced = bridge.traces().begin(user, raw);
        traced.context()
                .runOnContext(
                        go -> run(work.onItemOrFailure().invoke((done, failure) -> traced.ended(failure)), onEnd));
    }

    /** @param onEnd receives the failure, or null: at once if the work completes at once, otherwise in a later task */
    void run(Uni<?> work, Consumer<@Nullable Throwable> onEnd) {
        Thread here = Thread.currentThread();
        boolean[] isSubscribed = {false};
        Consumer<@Nullable Throwable> back = failure -> {
            if (Thread.currentThread() == here && !isSubscribed[0]) {
                onEnd.accept(failure);
            } else {
                user.runOnContext(later -> onEnd.accept(failure));
            }
        };
        work.subscribe().with(done -> back.accept(null), back);
        isSubscribed[0] = true;
    }

    /** Runs the task on the user's context after a pause. */
    void after(Duration pause, Runnable task) {
        user.owner().setTimer(Math.max(1, pause.toMillis()), due -> user.runOnContext(later -> task.run()));
    }

    /**
     * Applies the action that follows the retries, outside of a transaction: writes a dead letter, skips the record, or
     * fails to end the processing.
     */
    Uni<?> giveUp(Step step, RawRecord record, Throwable failure) {
        if (step instanceof OnFailure.Stop) {
            return Uni.createFrom().failure(failure);
        }
        Uni<?> written = step instanceof OnFailure.DeadLetter letter
                ? bridge.uni(user, () -> deadLetters.writeOne(letter(letter.topic(), record, failure)))
                : Uni.createFrom().voidItem();
        return written.invoke(() -> failures.report(step, record, failure));
    }

    /**
     * Builds a dead letter. Its headers have the names that SmallRye's connector uses, so that the same tools can read
     * them.
     */
    static Outgoing letter(String topic, RawRecord record, Throwable failure) {
        List<Header> headers = new ArrayList<>(List.of(record.headers().toArray()));
        headers.add(
                header("dead-letter-exception-class-name", failure.getClass().getName()));
        headers.add(header("dead-letter-reason", String.valueOf(failure.getMessage())));
        headers.add(header("dead-letter-topic", record.topic()));
        headers.add(header("dead-letter-partition", Integer.toString(record.partition())));
        headers.add(header("dead-letter-offset", Long.toString(record.offset())));
        return new Outgoing(
                topic,
                null,
                record.timestamp(),
                Utils.toNullableArray(record.key()),
                Utils.toNullableArray(record.value()),
                headers.toArray(new Header[0]));
    }

    private static Header header(String name, String value) {
        return new RecordHeader(name, value.getBytes(UTF_8));
    }
}
