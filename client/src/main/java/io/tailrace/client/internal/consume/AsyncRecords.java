// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.records.RawRecord;
import io.tailrace.client.internal.runtime.Bridge;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.errors.RecordDeserializationException.DeserializationExceptionOrigin;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/**
 * Applies an asynchronous decoder to the records of another decoder.
 *
 * @param part whether the decoder replaces the key or the value, for error messages
 */
public record AsyncRecords<A, B, K, V>(
        Bridge bridge,
        RecordDecoder<A, B> source,
        DeserializationExceptionOrigin part,
        Function<ConsumerRecord<A, B>, Uni<ConsumerRecord<K, V>>> step)
        implements RecordDecoder<K, V> {

    /** A service that the decoder needs is down. The record may be fine, so no failure rule applies. */
    public static final class UnavailableException extends RetriableException {
        UnavailableException(RetriableException cause) {
            super(cause.getMessage(), cause);
        }
    }

    /** Returns a copy of the record with another key and value. */
    public static <K, V> ConsumerRecord<K, V> with(ConsumerRecord<?, ?> record, @Nullable K key, @Nullable V value) {
        return new ConsumerRecord<>(
                record.topic(),
                record.partition(),
                record.offset(),
                record.timestamp(),
                record.timestampType(),
                record.serializedKeySize(),
                record.serializedValueSize(),
                key,
                value,
                record.headers(),
                record.leaderEpoch());
    }

    @Override
    public RecordDecoder<K, V> skipping(Consumer<? super KafkaException> onSkip) {
        return new AsyncRecords<>(bridge, source.skipping(onSkip), part, step);
    }

    @Override
    public boolean skips(KafkaException unreadable) {
        return source.skips(unreadable);
    }

    @Override
    public Uni<ConsumerRecord<K, V>> decode(RawRecord raw) {
        return source.decode(raw).onItem().ifNotNull().transformToUni(record -> {
            Context caller = bridge.caller();
            return Uni.createFrom()
                    .deferred(() -> step.apply(record))
                    .emitOn(task -> runOn(caller, task))
                    .onFailure()
                    .recoverWithUni(failure -> failed(raw, failure));
        });
    }

    private static void runOn(Context context, Runnable task) {
        if (context.equals(Vertx.currentContext()) && Context.isOnEventLoopThread()) {
            task.run();
        } else {
            context.runOnContext(there -> task.run());
        }
    }

    private Uni<ConsumerRecord<K, V>> failed(RawRecord raw, Throwable failure) {
        if (failure instanceof RetriableException outage) {
            return Uni.createFrom().failure(new UnavailableException(outage));
        }
        RecordDeserializationException unreadable = TypedRecords.unreadable(raw, part, failure);
        return skips(unreadable)
                ? Uni.createFrom().nullItem()
                : Uni.createFrom().failure(unreadable);
    }

    @Override
    public Uni<List<ConsumerRecord<K, V>>> decodeAll(List<RawRecord> records) {
        if (records.size() == 1) {
            return decode(records.get(0)).map(record -> record == null ? List.of() : new ArrayList<>(List.of(record)));
        }
        return Multi.createFrom()
                .iterable(records)
                .onItem()
                .transformToUniAndConcatenate(this::decode)
                .collect()
                .asList();
    }
}
