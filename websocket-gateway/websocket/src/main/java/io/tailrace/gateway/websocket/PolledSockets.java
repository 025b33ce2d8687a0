// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.websocket;

import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.loop.LoopDependencies;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.buffer.BufferInternal;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.shareddata.Shareable;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The long-polling connections of this node. A connection's secret begins with the id of its node, so any node can forward
 * a request there, and a load balancer needs no sticky sessions. Thread-safe.
 */
public final class PolledSockets implements Shareable {
    /** The longest time for which a request is held. Proxies commonly allow 30 s or more. */
    public static final long MAX_WAIT_MS = 20_000;

    private static final long FORWARD_TIMEOUT_MS = MAX_WAIT_MS + 5_000;
    private static final Pattern SECRET = Pattern.compile("(\\d{1,10})\\.[0-9a-f-]{36}");

    /** What a request does. {@code ABORT} reports that the client has dropped its poll. */
    public enum Operation {
        POLL,
        SEND,
        CLOSE,
        ABORT
    }

    /** @param number counts the connection's requests of this operation, from 0 */
    public record Request(String secret, Operation operation, long number, long waitMs, Buffer frames) {}

    private record Forwarded(long node, Promise<Buffer> response) {}

    private final VertxInternal vertx;
    private final int nodeId;
    private final MetadataView metadata;
    private final Map<String, PolledSocket> sockets = new ConcurrentHashMap<>();
    private final Set<Forwarded> forwarded = ConcurrentHashMap.newKeySet();

    private PolledSockets(LoopDependencies shared) {
        this.vertx = shared.context().owner();
        this.nodeId = shared.nodeId();
        this.metadata = shared.topics().metadata();
        vertx.eventBus().consumer(Addresses.polling(nodeId), this::receive);
        metadata.onChange(image -> forwarded.forEach(this::failIfFenced));
    }

    /** Returns this node's instance. */
    public static PolledSockets of(LoopDependencies shared) {
        return shared.loop()
                .vertx()
                .sharedData()
                .<Integer, PolledSockets>getLocalMap("tailrace.polling")
                .computeIfAbsent(shared.nodeId(), first -> new PolledSockets(shared));
    }

    /**
     * Opens a connection on the caller's event loop, and returns its secret.
     *
     * @param unknown whether the client must send a token in its first frame
     */
    public String open(LoopDependencies shared, Visitor visitor, boolean unknown, @Nullable HostAndPort dialled) {
        String secret = nodeId + "." + UUID.randomUUID();
        PolledSocket socket =
                new PolledSocket(shared.context(), shared.limits().frameBytes(), () -> sockets.remove(secret));
        new WebSocketSession(
                        socket, false, visitor, unknown, new OtherNodes(nodeId, metadata).seenFrom(dialled), shared)
                .start();
        sockets.put(secret, socket);
        return secret;
    }

    /** Returns the body of the response, on the caller's context. Fails if the connection is unknown or broken. */
    public Future<Buffer> handle(Request request) {
        Promise<Buffer> response = vertx.getOrCreateContext().promise();
        PolledSocket socket = sockets.get(request.secret);
        Matcher secret = SECRET.matcher(request.secret);
        if (socket != null) {
            socket.handle(request, response);
        } else if (secret.matches() && Long.parseLong(secret.group(1)) != nodeId) {
            forward(request, new Forwarded(Long.parseLong(secret.group(1)), response));
        } else {
            response.fail("the connection is unknown, or has closed");
        }
        return response.future();
    }

    private void forward(Request request, Forwarded call) {
        forwarded.add(call);
        call.response.future().onComplete(any -> forwarded.remove(call));
        failIfFenced(call);
        if (!call.response.future().isComplete()) {
            DeliveryOptions options = new DeliveryOptions()
                    .setSendTimeout(FORWARD_TIMEOUT_MS)
                    .addHeader("secret", request.secret)
                    .addHeader("operation", request.operation.name())
                    .addHeader("number", Long.toString(request.number))
                    .addHeader("waitMs", Long.toString(request.waitMs));
            vertx.eventBus()
                    .<Buffer>request(Addresses.polling((int) call.node), request.frames, options)
                    .onSuccess(reply -> call.response.tryComplete(reply.body()))
                    .onFailure(call.response::tryFail);
        }
    }

    private void failIfFenced(Forwarded call) {
        BrokerImage owner = metadata.image().brokers().get((int) call.node);
        if (owner == null || owner.id() != call.node || owner.fenced()) {
            call.response.tryFail("the node of the connection is down");
        }
    }

    private void receive(Message<Buffer> message) {
        MultiMap headers = message.headers();
        handle(new Request(
                        headers.get("secret"),
                        Operation.valueOf(headers.get("operation")),
                        Long.parseLong(headers.get("number")),
                        Long.parseLong(headers.get("waitMs")),
                        message.body()))
                .onSuccess(message::reply)
                .onFailure(failure -> message.fail(0, failure.getMessage()));
    }

    /** Returns the index of the next line feed, or the buffer's length. */
    public static int endOfLine(Buffer lines, int from) {
        int end = ((BufferInternal) lines).getByteBuf().indexOf(from, lines.length(), (byte) '\n');
        return end < 0 ? lines.length() : end;
    }
}
