// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.net.StreamRequests;
import io.tailrace.client.internal.runtime.Bridge;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamSettings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;

/**
 * The keys of a topic with {@code durable.streams.enable=true}, each as a stream of messages that pages can follow by URL.
 * Thread-safe, if the serializer and the deserializer are.
 *
 * <pre>{@code
 * DurableStreams<String> counters = client.durableStreams("counters", "text/plain", strings(), strings());
 * Uni<String> likes = counters.update("likes", last -> "" + (last.map(Long::parseLong).orElse(0L) + 1));
 * }</pre>
 *
 * <p>A write is retried until {@link ClientOptions#deliveryTimeout}, and takes effect once. If it fails with a
 * {@link org.apache.kafka.common.errors.RetriableException} or an I/O error, it may have taken effect. A closed stream and another
 * content type cause an {@link org.apache.kafka.common.errors.InvalidRequestException}.
 */
public final class DurableStreams<V> {

    /** The version of a stream that does not exist. */
    public static final String ABSENT = StreamRequest.ABSENT;

    /**
     * The result of a read.
     *
     * @param version identifies the position after the last message; {@link #ABSENT} if there is no such stream
     * @param closed true if no message can follow
     */
    public record Messages<V>(List<V> values, String version, boolean closed) {}

    /** Makes {@link #update} begin again. */
    private static final class Changed extends RuntimeException {
        private static final long serialVersionUID = 1;

        Changed() {
            super(null, null, false, false);
        }
    }

    private final Bridge bridge;
    private final StreamRequests requests;
    private final String topic;
    private final StreamSettings settings;
    private final Serializer<V> serializer;
    private final Deserializer<V> deserializer;

    DurableStreams(
            Bridge bridge,
            StreamRequests requests,
            String topic,
            String contentType,
            Serializer<V> serializer,
            Deserializer<V> deserializer) {
        this.bridge = bridge;
        this.requests = requests;
        this.topic = topic;
        this.settings = StreamSettings.of(contentType);
        this.serializer = serializer;
        this.deserializer = deserializer;
    }

    /** Creates an empty stream, which readers can follow at once. Returns false if the stream exists. */
    public Uni<Boolean> create(String name) {
        return appendIf(name, ABSENT, List.of());
    }

    /** Appends a message, which must not be empty, and creates the stream if it is missing. */
    public Uni<Void> append(String name, V value) {
        return Uni.createFrom().deferred(() -> {
            StreamRequest append = appending(name, List.of(value));
            StreamRequest create = StreamRequest.create(topic, name, settings, append.messages())
                    .withCondition(ABSENT);
            return bridge.uni(() -> requests.appendOrCreate(append, create)).replaceWithVoid();
        });
    }

    /**
     * Appends all messages if the stream still has this version, and otherwise none.
     *
     * @param version from a read, or {@link #ABSENT} to create the stream
     * @return false if the stream has changed
     */
    public Uni<Boolean> appendIf(String name, String version, List<V> values) {
        return Uni.createFrom().deferred(() -> {
            if (version.isEmpty()) {
                throw new IllegalArgumentException("the version must not be empty");
            }
            StreamRequest request = version.equals(ABSENT)
                    ? StreamRequest.create(topic, name, settings, serialize(values))
                    : appending(name, values);
            return write(request.withCondition(version));
        });
    }

    /**
     * Appends the value that a function computes from the last message, and returns it. If another writer is faster, the
     * function runs again, so it must have no side effects.
     */
    public Uni<V> update(String name, Function<Optional<V>, V> change) {
        Uni<Optional<V>> attempt = last(name).chain(last -> {
            V next = change.apply(last.values().stream().findFirst());
            return appendIf(name, last.version(), List.of(next))
                    .map(isWritten -> isWritten ? Optional.of(next) : Optional.empty());
        });
        // Unlike a recursion, a retry does not grow the chain of operators while a key is contended.
        return attempt.map(written -> written.orElseThrow(Changed::new))
                .onFailure(Changed.class)
                .retry()
                .indefinitely();
    }

    /** Ends a stream for good, which its readers see. Returns false if there is no such stream. */
    public Uni<Boolean> close(String name) {
        return write(appending(name, List.of()).withClose(true));
    }

    /** Returns the last message, if there is one, with the stream's version. */
    public Uni<Messages<V>> last(String name) {
        return read(name, StreamRequest.LAST);
    }

    /** Returns all messages of a stream. */
    public Uni<Messages<V>> read(String name) {
        return read(name, StreamRequest.START);
    }

    /**
     * Returns the messages after a version. Fails with an {@link org.apache.kafka.common.errors.OffsetOutOfRangeException} if
     * retention has removed some of them.
     */
    public Uni<Messages<V>> read(String name, String after) {
        return Uni.createFrom().deferred(() -> {
            List<V> values = new ArrayList<>();
            AtomicReference<String> next = new AtomicReference<>(after.equals(ABSENT) ? StreamRequest.START : after);
            return bridge.uni(
                            () -> requests.send(StreamRequest.read(topic, name, Objects.requireNonNull(next.get()), 0)))
                    .invoke(page -> {
                        page.messages()
                                .forEach(it -> values.add(deserializer.deserialize(topic, new RecordHeaders(), it)));
                        next.set(page.offset());
                    })
                    .repeat()
                    .whilst(page -> page.status() != Status.NOT_FOUND && !page.upToDate())
                    .collect()
                    .last()
                    .map(page -> page.status() == Status.NOT_FOUND
                            ? new Messages<>(List.of(), ABSENT, false)
                            : new Messages<>(values, page.offset(), page.closed()));
        });
    }

    private StreamRequest appending(String name, List<V> values) {
        return StreamRequest.append(topic, name, settings.contentType(), serialize(values));
    }

    private List<ByteBuffer> serialize(List<V> values) {
        return values.stream()
                .map(value -> ByteBuffer.wrap(serializer.serialize(topic, new RecordHeaders(), value)))
                .toList();
    }

    private Uni<Boolean> write(StreamRequest request) {
        return bridge.uni(() -> requests.write(request))
                .map(StreamReply::status)
                .map(Status::isSuccess);
    }
}
