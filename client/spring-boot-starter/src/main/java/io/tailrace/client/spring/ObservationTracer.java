// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.spring;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.tailrace.client.internal.runtime.Traces;
import io.vertx.core.Context;
import io.vertx.core.spi.tracing.SpanKind;
import io.vertx.core.spi.tracing.TagExtractor;
import io.vertx.core.spi.tracing.VertxTracer;
import io.vertx.core.tracing.TracingPolicy;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports the client's sends and processed records as observations, which Spring Boot turns into timers and spans. It
 * ignores all else that Vert.x traces.
 */
final class ObservationTracer implements VertxTracer<Observation, Observation>, Traces.Scopes {

    private final ObservationRegistry registry;

    /** The running work, by the context that each record gets. Vert.x 4 and 5 share no API for a context's local data. */
    private final Map<Context, Observation> running = Collections.synchronizedMap(new WeakHashMap<>());

    ObservationTracer(ObservationRegistry registry) {
        this.registry = registry;
    }

    @Override
    public <R> @Nullable Observation receiveRequest(
            Context context,
            SpanKind kind,
            TracingPolicy policy,
            R request,
            String operation,
            Iterable<Map.Entry<String, String>> headers,
            TagExtractor<R> extractor) {
        Map<String, String> tags = extractor.extract(request);
        if (!isRecord(tags)) {
            return null;
        }
        Map<String, String> carrier = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.forEach(header -> carrier.put(header.getKey(), header.getValue()));
        ReceiverContext<Map<String, String>> received = new ReceiverContext<>(Map::get);
        received.setCarrier(carrier);
        Observation work =
                create("tailrace.client.process", operation, tags, received).start();
        running.put(context, work);
        return work;
    }

    @Override
    public <R> void sendResponse(
            Context context,
            @Nullable R response,
            @Nullable Observation work,
            @Nullable Throwable failure,
            TagExtractor<R> extractor) {
        if (work != null) {
            running.remove(context);
            stop(work, failure);
        }
    }

    @Override
    public <R> @Nullable Observation sendRequest(
            Context context,
            SpanKind kind,
            TracingPolicy policy,
            R request,
            String operation,
            BiConsumer<String, String> headers,
            TagExtractor<R> extractor) {
        Map<String, String> tags = extractor.extract(request);
        if (!isRecord(tags)) {
            return null;
        }
        SenderContext<BiConsumer<String, String>> sent =
                new SenderContext<>((carrier, name, value) -> headers.accept(name, value));
        sent.setCarrier(headers);
        // Outside of a record's work, the parent is the current observation of this thread, such as a web request's.
        Observation send = create("tailrace.client.send", operation, tags, sent);
        Observation work = running.get(context);
        return (work == null ? send : send.parentObservation(work)).start();
    }

    @Override
    public <R> void receiveResponse(
            Context context,
            @Nullable R response,
            @Nullable Observation send,
            @Nullable Throwable failure,
            TagExtractor<R> extractor) {
        if (send != null) {
            stop(send, failure);
        }
    }

    @Override
    public Runnable open(Context context) {
        Observation work = running.get(context);
        return work == null ? () -> {} : work.openScope()::close;
    }

    private static boolean isRecord(Map<String, String> tags) {
        return "kafka".equals(tags.get("messaging.system"));
    }

    private Observation create(String name, String operation, Map<String, String> tags, Observation.Context context) {
        Observation observation =
                Observation.createNotStarted(name, () -> context, registry).contextualName(operation);
        tags.forEach(observation::lowCardinalityKeyValue);
        return observation;
    }

    private static void stop(Observation observation, @Nullable Throwable failure) {
        if (failure != null) {
            observation.error(failure);
        }
        observation.stop();
    }
}
