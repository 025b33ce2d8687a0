// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Network;
import io.tailrace.broker.simulation.platform.SimProcess;
import io.tailrace.cluster.bus.Addresses;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.eventbus.impl.MessageImpl;
import io.vertx.core.internal.VertxInternal;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Stands in for Vert.x's clustered event bus. It receives a node's messages to other nodes, and carries their encoded
 * bytes over the simulated network. Messages on a broken connection are lost without notice.
 */
final class BusBridge {

    /** The name of a count. */
    static final String TO_WITNESSES = "messages to witnesses";

    /** The real bus has this TCP user timeout. */
    private static final long STALL_TIMEOUT_MS = 3_000;

    private static final long REPLY_TIMEOUT_MS = 60_000;

    private record Encoded(Object body, String codec, int bytes) {

        @SuppressWarnings("unchecked")
        static Encoded of(Message<Object> message) {
            MessageCodec<Object, Object> codec = ((MessageImpl<Object, Object>) message).codec();
            Buffer wire = Buffer.buffer();
            codec.encodeToWire(wire, message.body());
            return new Encoded(
                    codec.decodeFromWire(0, wire), codec.systemCodecID() < 0 ? codec.name() : null, wire.length());
        }

        DeliveryOptions options() {
            return new DeliveryOptions().setCodecName(codec).setSendTimeout(REPLY_TIMEOUT_MS);
        }
    }

    private record Route(SimNode to, Network.Socket socket) {}

    private final SimCluster cluster;
    private final SimProcess process;
    private final VertxInternal vertx;
    private final Context context;
    private final Map<Integer, Route> routes = new HashMap<>();

    /** Call this on the context that is to send the messages. */
    BusBridge(SimCluster cluster, SimProcess process, VertxInternal vertx) {
        this.cluster = cluster;
        this.process = process;
        this.vertx = vertx;
        this.context = vertx.getOrCreateContext();
    }

    void start() {
        IntStream.rangeClosed(1, Plan.MAX_NODES)
                .filter(nodeId -> nodeId != process.host())
                .forEach(nodeId -> Addresses.clustered(nodeId)
                        .forEach(address -> vertx.eventBus().consumer(address, message -> forward(nodeId, message))));
    }

    private void forward(int nodeId, Message<Object> message) {
        if (message.address().equals(Addresses.witness(nodeId))) {
            cluster.count(TO_WITNESSES);
        }
        if ((cluster.cutBuses.contains(nodeId) || cluster.cutBuses.contains(process.host()))
                && !message.address().equals(Addresses.ping(nodeId))) {
            return;
        }
        SimNode to = cluster.host(nodeId).map(Host::node).orElse(null);
        if (to == null || (!to.process().isAlive() && cluster.network.reaches(process.host(), nodeId))) {
            message.reply(new ReplyException(ReplyFailure.NO_HANDLERS, "no handlers for " + message.address()));
            return;
        }
        Route route = route(nodeId, to);
        Encoded request = Encoded.of(message);
        route.socket.send(
                request.bytes, () -> to.busContext().runOnContext(arrived -> deliver(route, message, request)));
    }

    private Route route(int nodeId, SimNode to) {
        return routes.compute(
                nodeId,
                (id, old) -> old != null && old.to.equals(to) && old.socket.isOpen()
                        ? old
                        : new Route(to, cluster.network.connect(process, to.process(), STALL_TIMEOUT_MS)));
    }

    /** Runs on the receiving node. */
    private void deliver(Route route, Message<Object> message, Encoded request) {
        request(route.to, message.address(), request).onComplete(reply -> {
            Encoded response = reply.succeeded() ? Encoded.of(reply.result()) : new Encoded(reply.cause(), null, 0);
            route.socket
                    .peer()
                    .send(
                            response.bytes,
                            () -> context.runOnContext(arrived -> message.reply(response.body, response.options())));
        });
    }

    /** The real bus also fails a message whose codec a starting node has not registered yet. */
    private static Future<Message<Object>> request(SimNode to, String address, Encoded request) {
        try {
            return to.vertx().eventBus().request(address, request.body, request.options());
        } catch (IllegalArgumentException noCodec) {
            return Future.failedFuture(new ReplyException(ReplyFailure.NO_HANDLERS, noCodec.getMessage()));
        }
    }
}
