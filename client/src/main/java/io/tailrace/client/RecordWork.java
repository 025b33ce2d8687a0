// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.tailrace.client.OnFailure.Step;
import io.tailrace.client.internal.consume.AckLedger;
import io.tailrace.client.internal.consume.RecordDecoder;
import io.tailrace.client.internal.produce.DeadLetters;
import io.tailrace.client.internal.produce.Outgoing;
import io.tailrace.client.internal.produce.SendTimeoutException;
import io.tailrace.client.internal.produce.Writer;
import io.tailrace.client.internal.records.RawRecord;
import io.tailrace.client.internal.runtime.Bridge;
import io.tailrace.client.internal.runtime.Traces;
import io.vertx.core.Context;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.Header;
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

    /**
     * Returns work that is cancelled and fails if it takes longer than the timeout. If it has been waiting for one send
     * for a tenth of that time, the brokers are the cause, and it fails as that send would in an outage.
     */
    Uni<?> within(@Nullable Duration timeout, Uni<?> work) {
        if (timeout == null) {
            return work;
        }
        return Uni.createFrom().<Void>emitter(result -> {
            Cancellable running = work.subscribe().with(done -> result.complete(null), result::fail);
            long timer = user.owner()
                    .setTimer(
                            timeout.toMillis(),
                            late -> result.fail(
                                    bridge.cancel(running) > timeout.toNanos() / 10
                                            ? new SendTimeoutException(
                                                    "the work was still waiting for a send after " + timeout.toMillis()
                                                            + " ms",
                                                    null)
                                            : timedOut(timeout)));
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
     *
     * @param onEnd receives the failure that ends the processing, or null if the record may be acknowledged
     */
    void giveUp(Step step, RawRecord record, AckLedger ledger, Throwable failure, Consumer<@Nullable Throwable> onEnd) {
        if (step instanceof OnFailure.DeadLetter letter) {
            writeLetter(letter, record, ledger, failure, new OnFailure.History(), onEnd);
        } else if (step instanceof OnFailure.Stop) {
            onEnd.accept(failures.stop(record, 1, failure));
        } else {
            failures.report(step, record, failure);
            onEnd.accept(null);
        }
    }

    /** Writes a dead letter. It waits for the end of an outage, unless the record goes to the partition's next owner. */
    private void writeLetter(
            OnFailure.DeadLetter step,
            RawRecord record,
            AckLedger ledger,
            Throwable failure,
            OnFailure.History writes,
            Consumer<@Nullable Throwable> onEnd) {
        Uni<?> written = DeadLetters.sendFirstThatFits(
                letters(step.topic(), record, failure), letter -> bridge.uni(user, () -> deadLetters.writeOne(letter)));
        run(written, cause -> {
            if (cause == null) {
                failures.report(step, record, failure);
                onEnd.accept(null);
            } else if (ledger.isLost()) {
                onEnd.accept(null); // a lost partition ignores the acknowledgement
            } else if (DeadLetters.isRetriable(cause)
                    && writes.add(OnFailure.OUTAGE, cause) instanceof OnFailure.Retry retry) {
                failures.report(retry, record, cause);
                after(retry.pause(), () -> writeLetter(step, record, ledger, failure, writes, onEnd));
            } else {
                onEnd.accept(failures.unwritten(record, failure, step.topic(), cause));
            }
        });
    }

    /** Builds the dead letters to try for a record, from the one with the most headers to the one with the fewest. */
    static List<Outgoing> letters(String topic, RawRecord record, Throwable failure) {
        byte[] key = Utils.toNullableArray(record.key());
        byte[] value = Utils.toNullableArray(record.value());
        return DeadLetters.headers(record.headers(), record.topicPartition(), record.offset(), failure).stream()
                .map(headers ->
                        new Outgoing(topic, null, record.timestamp(), key, value, headers.toArray(new Header[0])))
                .toList();
    }
}
