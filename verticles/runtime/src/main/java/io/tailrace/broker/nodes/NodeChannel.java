// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.tailrace.broker.bus.NodeBus;
import io.tailrace.broker.bus.Receivers;
import io.tailrace.broker.bus.RecordCodec;
import io.tailrace.broker.bus.RecordWire;
import io.tailrace.cluster.bus.StoppedException;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.internal.VertxInternal;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.UnknownServerException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Typed requests between nodes, to one event bus address on each node. The channel encodes the messages, applies the
 * timeout, and stops waiting for a node that is lost.
 *
 * <p>Thread-safe. Futures complete on the caller's context. A failure tells whether the request may have been carried
 * out ({@link NodeRequestException}).
 *
 * @param <Q> the type of requests
 * @param <R> the type of responses
 */
public final class NodeChannel<Q, R> {

    private static final Logger LOG = LoggerFactory.getLogger(NodeChannel.class);

    /** The max wait for a node that is fenced already. It is probably silent, but it may have just started. */
    private static final long FENCED_TIMEOUT_MS = 1_000;

    /** @param codec the name of the event bus codec, or null if messages travel as plain buffers */
    private record Format<T>(Class<T> type, @Nullable String codec) {

        Object encode(T message) {
            if (codec != null) {
                return message;
            }
            Buffer bytes = Buffer.buffer();
            RecordWire.write(type, message, bytes);
            return bytes;
        }

        T decode(Object body) {
            return codec == null ? RecordWire.read(type, (Buffer) body, 0) : type.cast(body);
        }

        DeliveryOptions options() {
            return new DeliveryOptions().setCodecName(codec);
        }
    }

    private final VertxInternal vertx;
    private final NodeBus bus;
    private final MetadataView metadata;
    private final PendingNodeRequests awaited;
    private final IntFunction<String> addresses;
    private final Format<Q> requests;
    private final Format<R> responses;

    private NodeChannel(
            Vertx vertx,
            MetadataView metadata,
            IntFunction<String> addresses,
            Format<Q> requests,
            Format<R> responses) {
        this.vertx = (VertxInternal) vertx;
        this.bus = new NodeBus(vertx);
        this.metadata = metadata;
        this.awaited = new PendingNodeRequests(metadata);
        this.addresses = addresses;
        this.requests = requests;
        this.responses = responses;
    }

    /** Creates the channel of a sealed family of records, and registers its codec. Call this once per Vert.x instance. */
    public static <T> NodeChannel<T, T> withCodec(
            Vertx vertx, MetadataView metadata, IntFunction<String> addresses, Class<T> family, String codec) {
        vertx.eventBus().registerCodec(new RecordCodec<>(family, codec));
        Format<T> format = new Format<>(family, codec);
        return new NodeChannel<>(vertx, metadata, addresses, format, format);
    }

    /**
     * Creates such a channel, and serves it on the calling context. A node drops a request that has no receiver, but
     * rejects an unknown codec. So the codec is registered last, and no sender has to wait for its timeout.
     */
    public static <T> NodeChannel<T, T> withCodec(
            Vertx vertx,
            MetadataView metadata,
            IntFunction<String> addresses,
            Class<T> family,
            String codec,
            int nodeId,
            Function<T, Future<? extends T>> handler) {
        Format<T> format = new Format<>(family, codec);
        NodeChannel<T, T> channel = new NodeChannel<>(vertx, metadata, addresses, format, format);
        channel.serve(nodeId, handler);
        vertx.eventBus().registerCodec(new RecordCodec<>(family, codec));
        return channel;
    }

    /** Creates a channel without a codec. A request to a node that does not serve it times out. */
    public static <Q, R> NodeChannel<Q, R> withBuffers(
            Vertx vertx, MetadataView metadata, IntFunction<String> addresses, Class<Q> requests, Class<R> responses) {
        return new NodeChannel<>(
                vertx, metadata, addresses, new Format<>(requests, null), new Format<>(responses, null));
    }

    /**
     * Fails with {@link NodeRequestException} on a timeout, without a receiver, or if the node is fenced or restarts. A node
     * that is fenced already has only a second to respond.
     */
    public Future<R> ask(int nodeId, Q request, long timeoutMs) {
        BrokerImage node = metadata.image().brokers().get(nodeId);
        boolean isFenced = node != null && node.fenced();
        long limitMs = isFenced ? Math.min(timeoutMs, FENCED_TIMEOUT_MS) : timeoutMs;
        return awaited.await(nodeId, node, send(nodeId, request, limitMs), promise());
    }

    /** Like {@link #ask}, but a node that is fenced already has the whole timeout, as it needs during its recovery. */
    public Future<R> askEvenIfFenced(int nodeId, Q request, long timeoutMs) {
        return awaited.await(nodeId, send(nodeId, request, timeoutMs), promise());
    }

    /** Asks the holder of a role. Unlike {@link #ask}, this stops waiting when the node loses the role. */
    public Future<R> askLeader(int nodeId, Q request, long timeoutMs, Predicate<ClusterImage> hasLostRole) {
        return awaited.await(hasLostRole, () -> "it no longer leads", send(nodeId, request, timeoutMs), promise());
    }

    private Future<R> send(int nodeId, Q request, long timeoutMs) {
        DeliveryOptions options = requests.options().setSendTimeout(Math.max(1, timeoutMs));
        return bus.ask(addresses.apply(nodeId), requests.encode(request), options)
                .onFailure(failure -> metadata.requestFailed(nodeId))
                .transform(reply -> reply.succeeded()
                        ? Future.succeededFuture(responses.decode(reply.result().body()))
                        : Future.failedFuture(translate(nodeId, reply.cause())));
    }

    private static Throwable translate(int nodeId, Throwable failure) {
        return failure instanceof ReplyException it ? NodeRequestException.of(nodeId, it) : failure;
    }

    /**
     * Returns the log level for the failure of a handler. Refusals, timeouts and missing responses are normal while nodes
     * start or stop, and the sender handles them.
     */
    static Level levelOf(Throwable failure) {
        boolean isExpected = failure instanceof ReplyException
                || failure instanceof TimeoutException
                || (failure instanceof ApiException && !(failure instanceof UnknownServerException))
                || StoppedException.explains(failure);
        return isExpected ? Level.DEBUG : Level.ERROR;
    }

    private Promise<R> promise() {
        return vertx.getOrCreateContext().promise();
    }

    /** Serves the requests to this node on the calling context. A failure of the handler is logged and fails the request. */
    public MessageConsumer<?> serve(int nodeId, Function<Q, Future<? extends R>> handler) {
        String address = addresses.apply(nodeId);
        return vertx.eventBus()
                .consumer(address, Receivers.thatAnswer(message -> handler.apply(requests.decode(message.body()))
                        .onSuccess(response -> bus.answer(message, responses.encode(response), responses.options()))
                        .onFailure(failure -> {
                            LOG.atLevel(levelOf(failure)).setCause(failure).log("a request to {} failed", address);
                            message.fail(0, failure.toString());
                        })));
    }
}
