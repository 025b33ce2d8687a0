// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.client.internal.net.Connections.Use;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamWire;
import io.vertx.core.Future;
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

    private final Brokers brokers;
    private final String producerId = UUID.randomUUID().toString();

    /** The last write of each stream that has one in flight, by topic and name. */
    private final Map<List<String>, Future<?>> lastWrites = new HashMap<>();

    private long nextEpoch;

    public StreamRequests(Brokers brokers) {
        this.brokers = brokers;
    }

    /** Returns a reply that is a success, NOT_FOUND or CONDITION_FAILED. Other outcomes fail the future. */
    public Future<StreamReply> send(StreamRequest request) {
        return brokers.topic(request.topic(), false)
                .compose(found -> brokers.withRetries(
                        () -> sendOnce(request).onFailure(failure -> brokers.forget(request.topic()))));
    }

    /** Like {@link #send}, for a creation or an append. It waits for the stream's earlier writes. */
    public Future<StreamReply> write(StreamRequest request) {
        return inOrder(request, () -> sendAsProducer(request));
    }

    /** Appends, or creates the stream if it is missing. No later write of this client comes between the attempts. */
    public Future<StreamReply> appendOrCreate(StreamRequest append, StreamRequest create) {
        return inOrder(append, () -> alternate(append, create));
    }

    private Future<StreamReply> alternate(StreamRequest first, StreamRequest second) {
        return sendAsProducer(first)
                .compose(
                        reply -> reply.status().isSuccess() ? Future.succeededFuture(reply) : alternate(second, first));
    }

    private Future<StreamReply> sendAsProducer(StreamRequest request) {
        return send(request.withProducer(new StreamRequest.Producer(producerId, nextEpoch++, 0)));
    }

    private Future<StreamReply> inOrder(StreamRequest request, Supplier<Future<StreamReply>> action) {
        List<String> stream = List.of(request.topic(), request.name());
        Future<StreamReply> write =
                lastWrites.getOrDefault(stream, Future.succeededFuture()).transform(earlier -> action.get());
        lastWrites.put(stream, write);
        return write.onComplete(done -> lastWrites.remove(stream, write));
    }

    private Future<StreamReply> sendOnce(StreamRequest request) {
        ProduceRequestData produce = new ProduceRequestData().setAcks((short) -1);
        produce.unknownTaggedFields().add(new RawTaggedField(StreamWire.TAG, StreamWire.encode(request)));
        int hash = Utils.toPositive(Utils.murmur2(request.name().getBytes(UTF_8)));
        return brokers.topic(request.topic(), false)
                .compose(topic ->
                        brokers.node(topic.leaders().get(hash % topic.leaders().size()), STREAMS))
                .compose(connection -> connection.<ProduceResponseData>ask(produce, PRODUCE_VERSION))
                .map(response -> checked(request, reply(response)));
    }

    private static StreamReply reply(ProduceResponseData response) {
        return response.unknownTaggedFields().stream()
                .filter(field -> field.tag() == StreamWire.TAG)
                .findFirst()
                .map(field -> StreamWire.reply(field.data()))
                .orElseThrow(() -> new UnsupportedVersionException("durable streams need Tailrace 0.4.0 or later"));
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
