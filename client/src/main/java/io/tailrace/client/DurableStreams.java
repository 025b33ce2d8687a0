// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.net.Operation;
import io.tailrace.client.internal.net.Operations;
import io.tailrace.client.internal.net.StreamRequests;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamSettings;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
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

    private final Operations operations;
    private final StreamRequests requests;
    private final String topic;
    private final StreamSettings settings;
    private final Serializer<V> serializer;
    private final Deserializer<V> deserializer;

    DurableStreams(
            Operations operations,
            StreamRequests requests,
            String topic,
            StreamSettings settings,
            Serializer<V> serializer,
            Deserializer<V> deserializer) {
        this.operations = operations;
        this.requests = requests;
        this.topic = topic;
        this.settings = settings;
        this.serializer = serializer;
        this.deserializer = deserializer;
    }

    /**
     * Returns a view whose new streams expire after this time without a read or a write. A stream that exists keeps its
     * lifetime.
     *
     * @param idle is rounded up to whole seconds, and replaces a time from {@link #expiringAt}
     */
    public DurableStreams<V> expiringAfter(Duration idle) {
        if (idle.isNegative() || idle.isZero()) {
            throw new IllegalArgumentException("expiringAfter takes a positive time, not " + idle);
        }
        return withLifetime(idle.minusNanos(1).toSeconds() + 1, StreamSettings.NEVER);
    }

    /** Like {@link #expiringAfter}, for streams that expire at this time even while they are in use. */
    public DurableStreams<V> expiringAt(Instant time) {
        return withLifetime(StreamSettings.NEVER, Math.max(0, time.toEpochMilli()));
    }

    private DurableStreams<V> withLifetime(long ttlSeconds, long expiresAtMs) {
        StreamSettings changed = new StreamSettings(settings.contentType(), ttlSeconds, expiresAtMs);
        return new DurableStreams<>(operations, requests, topic, changed, serializer, deserializer);
    }

    /** Creates an empty stream, which readers can follow at once. Returns false if the stream exists. */
    public Uni<Boolean> create(String name) {
        return operations.writeInSteps(
                "DurableStreams.create", operation -> write(operation, conditional(name, ABSENT, List.of())));
    }

    /** Appends a message, which must not be empty, and creates the stream if it is missing. */
    public Uni<Void> append(String name, V value) {
        return operations.writeInSteps("DurableStreams.append", operation -> {
            StreamRequest append = appending(name, List.of(value));
            StreamRequest create = StreamRequest.create(topic, name, settings, append.messages())
                    .withCondition(ABSENT);
            return operation
                    .request(() -> requests.appendOrCreate(operation, append, create))
                    .replaceWithVoid();
        });
    }

    /**
     * Appends all messages if the stream still has this version, and otherwise none.
     *
     * @param version from a read, or {@link #ABSENT} to create the stream
     * @return false if the stream has changed
     */
    public Uni<Boolean> appendIf(String name, String version, List<V> values) {
        return operations.writeInSteps(
                "DurableStreams.appendIf", operation -> write(operation, conditional(name, version, values)));
    }

    private StreamRequest conditional(String name, String version, List<V> values) {
        if (version.isEmpty()) {
            throw new IllegalArgumentException("the version must not be empty");
        }
        StreamRequest request = version.equals(ABSENT)
                ? StreamRequest.create(topic, name, settings, serialize(values))
                : appending(name, values);
        return request.withCondition(version);
    }

    /**
     * Appends the value that a function computes from the last message, and returns it. If another writer is faster, the
     * function runs again, so it must have no side effects. The updates of one client to a stream run one after the other.
     */
    public Uni<V> update(String name, Function<Optional<V>, V> change) {
        return operations.writeInSteps("DurableStreams.update", operation -> operation
                .request(() -> requests.awaitEarlierUpdates(operation, StreamRequest.head(topic, name)))
                .chain(() -> update(operation, name, change)));
    }

    private Uni<V> update(Operation operation, String name, Function<Optional<V>, V> change) {
        Uni<Optional<V>> attempt = pages(operation, name, StreamRequest.LAST).chain(last -> {
            V next = change.apply(last.values().stream().findFirst());
            return write(operation, conditional(name, last.version(), List.of(next)))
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
        return operations.writeInSteps(
                "DurableStreams.close",
                operation -> write(operation, appending(name, List.of()).withClose(true)));
    }

    /**
     * Deletes a stream with its messages, if it exists. Consumers of the topic get a tombstone. If a response is lost,
     * the retry also deletes a stream of this name that another client has created meanwhile.
     */
    public Uni<Void> delete(String name) {
        return operations.write(
                "DurableStreams.delete", operation -> requests.write(operation, StreamRequest.delete(topic, name))
                        .mapEmpty());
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
        return operations.readInSteps(operation -> pages(operation, name, after));
    }

    private Uni<Messages<V>> pages(Operation operation, String name, String after) {
        return Uni.createFrom().deferred(() -> {
            List<V> values = new ArrayList<>();
            AtomicReference<String> next = new AtomicReference<>(after.equals(ABSENT) ? StreamRequest.START : after);
            return operation
                    .request(() -> requests.send(
                            operation, StreamRequest.read(topic, name, Objects.requireNonNull(next.get()), 0)))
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

    private Uni<Boolean> write(Operation operation, StreamRequest request) {
        return operation
                .request(() -> requests.write(operation, request))
                .map(StreamReply::status)
                .map(Status::isSuccess);
    }
}
