// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.client.internal.net.Connections.Use;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamWire;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.utils.Utils;

/**
 * Sends the requests for durable streams to their leaders, and retries them. It runs only on the client's context.
 *
 * <p>The client is one producer for all streams, and each write begins a new epoch. A stream therefore detects a retry,
 * and rejects a late copy of an earlier write, although the client keeps no sequence for it. That requires the writes
 * to one stream to run one at a time.
 */
public final class StreamRequests {

    private static final Use STREAMS = new Use("streams");
    private static final int PRODUCE_VERSION = 9;

    private final Context context;
    private final Brokers brokers;
    private final String producerId = UUID.randomUUID().toString();

    /** The last write of each stream that has one in flight, by topic and name. */
    private final Map<List<String>, Future<?>> lastWrites = new HashMap<>();

    /** Like {@link #lastWrites}, for updates. */
    private final Map<List<String>, Future<?>> lastUpdates = new HashMap<>();

    private long nextEpoch;

    public StreamRequests(Context context, Brokers brokers) {
        this.context = context;
        this.brokers = brokers;
    }

    /** Returns a reply that is a success, NOT_FOUND or CONDITION_FAILED. Other outcomes fail the future. */
    public Future<StreamReply> send(Operation operation, StreamRequest request) {
        return operation
                .unlessEnded(() -> brokers.topic(request.topic(), false))
                .compose(found -> brokers.withRetries(() -> operation.unlessEnded(
                        () -> sendOnce(operation, request).onFailure(failure -> brokers.forget(request.topic())))));
    }

    /** Like {@link #send}, for a creation, an append or a deletion. It waits for the stream's earlier writes. */
    public Future<StreamReply> write(Operation operation, StreamRequest request) {
        return inOrder(
                lastWrites,
                request,
                () -> request.operation() == StreamRequest.Operation.DELETE
                        ? send(operation, request)
                        : sendAsProducer(operation, request));
    }

    /** Appends, or creates the stream if it is missing. No later write of this client comes between the attempts. */
    public Future<StreamReply> appendOrCreate(Operation operation, StreamRequest append, StreamRequest create) {
        return inOrder(lastWrites, append, () -> alternate(operation, append, create));
    }

    /** Completes when this client's earlier updates of the stream have ended. Later ones wait for this operation. */
    public Future<Void> awaitEarlierUpdates(Operation update, StreamRequest read) {
        Promise<Void> turn = Promise.promise();
        var unused = inOrder(lastUpdates, read, () -> {
            turn.complete();
            return update.ended();
        });
        return turn.future();
    }

    private Future<StreamReply> alternate(Operation operation, StreamRequest first, StreamRequest second) {
        return sendAsProducer(operation, first)
                .compose(reply -> reply.status().isSuccess()
                        ? Future.succeededFuture(reply)
                        : alternate(operation, second, first));
    }

    private Future<StreamReply> sendAsProducer(Operation operation, StreamRequest request) {
        return send(operation, request.withProducer(new StreamRequest.Producer(producerId, nextEpoch++, 0)));
    }

    private <T> Future<T> inOrder(
            Map<List<String>, Future<?>> last, StreamRequest request, Supplier<Future<T>> action) {
        List<String> stream = List.of(request.topic(), request.name());
        Promise<Void> over = Promise.promise();
        Future<?> earlier = last.getOrDefault(stream, Future.succeededFuture());
        last.put(stream, over.future());
        // The next action gets a new task, or a long queue of cancelled ones would overflow the stack.
        return earlier.transform(done -> action.get())
                .onComplete(done -> context.runOnContext(later -> {
                    last.remove(stream, over.future());
                    over.complete();
                }));
    }

    private Future<StreamReply> sendOnce(Operation operation, StreamRequest request) {
        ProduceRequestData produce = new ProduceRequestData().setAcks((short) -1);
        produce.unknownTaggedFields().add(new RawTaggedField(StreamWire.TAG, StreamWire.encode(request)));
        int hash = Utils.toPositive(Utils.murmur2(request.name().getBytes(UTF_8)));
        return brokers.topic(request.topic(), false)
                .compose(topic ->
                        brokers.node(topic.leaders().get(hash % topic.leaders().size()), STREAMS))
                .compose(connection -> {
                    if (request.operation().isWrite()) {
                        operation.beforeSend();
                    }
                    return connection.<ProduceResponseData>ask(produce, PRODUCE_VERSION);
                })
                .map(response -> checked(request, reply(response)));
    }

    private static StreamReply reply(ProduceResponseData response) {
        return response.unknownTaggedFields().stream()
                .filter(field -> field.tag() == StreamWire.TAG)
                .findFirst()
                .map(field -> StreamWire.reply(field.data()))
                .orElseThrow(
                        () -> new UnsupportedVersionException(
                                "durable streams need Tailrace 0.4.0 or later; Apache Kafka and the test kit's InMemoryBroker have none"));
    }

    private static StreamReply checked(StreamRequest request, StreamReply reply) {
        if (reply.status() == StreamReply.Status.NOT_FOUND && request.operation() == StreamRequest.Operation.CREATE) {
            throw new UnknownTopicOrPartitionException(reply.text());
        }
        return switch (reply.status()) {
            case OK, CREATED, UNCHANGED, NOT_FOUND, CONDITION_FAILED -> reply;
            case BUSY, UNAVAILABLE, UNKNOWN -> throw new LeaderNotAvailableException(reply.text());
            case GONE ->
                throw new OffsetOutOfRangeException(reply.text() + "; the earliest version is " + reply.offset());
            case TOO_LARGE -> throw new RecordTooLargeException(reply.text());
            case NOT_AUTHORIZED -> throw new TopicAuthorizationException(reply.text());
            case CLOSED, CONFLICT, STALE_EPOCH, SEQUENCE_GAP, INVALID ->
                throw new InvalidRequestException(reply.text());
        };
    }
}
