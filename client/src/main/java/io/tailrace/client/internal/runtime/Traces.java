// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.records.RawRecord;
import io.vertx.core.Context;
import io.vertx.core.spi.tracing.SpanKind;
import io.vertx.core.spi.tracing.TagExtractor;
import io.vertx.core.spi.tracing.VertxTracer;
import io.vertx.core.tracing.TracingPolicy;
import java.util.AbstractMap.SimpleEntry;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Propagates traces in record headers, if Vert.x has a tracer. A record without a trace starts no new one. */
public final class Traces {

    /** The span of one record's work: the context on which the work runs, and the callback that ends the span. */
    public interface Work {

        Context context();

        void ended(@Nullable Throwable failure);
    }

    /** A tracer that can make the span of a context the current one of a thread, for example for log lines. */
    public interface Scopes {

        /** Opens the scope on the calling thread, and returns the task that closes it. */
        Runnable open(Context context);
    }

    private record Untraced(Context context) implements Work {

        @Override
        public void ended(@Nullable Throwable failure) {}
    }

    private static final TagExtractor<Map<String, String>> TAGS = new TagExtractor<>() {

        @Override
        public Map<String, String> extract(Map<String, String> tags) {
            return tags;
        }

        @Override
        public int len(Map<String, String> tags) {
            return tags.size();
        }

        @Override
        public String name(Map<String, String> tags, int index) {
            return List.copyOf(tags.keySet()).get(index);
        }

        @Override
        public String value(Map<String, String> tags, int index) {
            return tags.getOrDefault(name(tags, index), "");
        }
    };

    private final VertxInternals vertx;
    private final @Nullable VertxTracer<?, ?> tracer;

    Traces(VertxInternals vertx) {
        this.vertx = vertx;
        this.tracer = vertx.tracer();
    }

    public boolean isOn() {
        return tracer != null;
    }

    /** Calls {@link Scopes#open}, if the tracer has it. */
    public Runnable openScope(Context context) {
        return tracer instanceof Scopes scopes ? scopes.open(context) : () -> {};
    }

    /** Sends the record as a part of the subscriber's trace. */
    public <T> Uni<T> send(Context caller, ProducerRecord<?, ?> record, Supplier<Uni<T>> send) {
        return tracer == null ? send.get() : send(tracer, caller, record, send);
    }

    private static <O, T> Uni<T> send(
            VertxTracer<?, O> tracer, Context caller, ProducerRecord<?, ?> record, Supplier<Uni<T>> send) {
        Map<String, String> tags = tags(record.topic(), "send");
        O span = tracer.sendRequest(
                caller,
                SpanKind.MESSAGING,
                TracingPolicy.PROPAGATE,
                tags,
                "send " + record.topic(),
                (name, value) -> record.headers().remove(name).add(name, value.getBytes(UTF_8)),
                TAGS);
        return send.get()
                .onItemOrFailure()
                .invoke((sent, failure) -> tracer.receiveResponse(caller, null, span, failure, TagExtractor.empty()));
    }

    /** Starts a span for a record's work, in the trace of its sender. */
    public Work begin(Context user, RawRecord record) {
        return tracer == null ? new Untraced(user) : begin(tracer, vertx.duplicate(user), record);
    }

    private static <I> Work begin(VertxTracer<I, ?> tracer, Context context, RawRecord record) {
        List<Map.Entry<String, String>> headers = Arrays.stream(record.headers().toArray())
                .filter(header -> header.value() != null)
                .<Map.Entry<String, String>>map(
                        header -> new SimpleEntry<>(header.key(), new String(header.value(), UTF_8)))
                .toList();
        I span = tracer.receiveRequest(
                context,
                SpanKind.MESSAGING,
                TracingPolicy.PROPAGATE,
                tags(record.topic(), "process"),
                "process " + record.topic(),
                headers,
                TAGS);
        return new Work() {

            @Override
            public Context context() {
                return context;
            }

            @Override
            public void ended(@Nullable Throwable failure) {
                tracer.sendResponse(context, null, span, failure, TagExtractor.empty());
            }
        };
    }

    private static Map<String, String> tags(String topic, String operation) {
        return Map.of(
                "messaging.system", "kafka",
                "messaging.destination.name", topic,
                "messaging.operation.name", operation,
                "messaging.operation.type", operation);
    }
}
