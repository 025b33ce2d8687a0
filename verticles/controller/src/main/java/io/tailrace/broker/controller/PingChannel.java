// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.liveness.Ping;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Carries pings over the {@link PingLinks}. It uses the event bus until a link is open.
 *
 * <p>Runs on the context of the links. It calls the bus on the controller's context, because a new connection of the bus
 * stays on the thread of its first sender.
 */
final class PingChannel {

    private final PingLinks links;
    private final ControllerVerticle controller;
    private final NodeChannel<Ping, Ping.Reply> bus;
    private final long timeoutMs;

    /** Only the controller's context uses it. */
    private @Nullable MessageConsumer<?> consumer;

    PingChannel(Vertx vertx, MetadataView images, PingLinks links, ControllerVerticle controller, long timeoutMs) {
        this.links = links;
        this.controller = controller;
        this.bus = NodeChannel.withBuffers(vertx, images, Addresses::ping, Ping.class, Ping.Reply.class);
        this.timeoutMs = timeoutMs;
    }

    void serve(int nodeId, Function<Ping, Ping.Reply> handler) {
        links.serve(handler);
        Context home = controller.context();
        home.runOnContext(any -> consumer = bus.serve(nodeId, ping -> {
            Promise<Ping.Reply> answered = Promise.promise();
            links.context().runOnContext(arrived -> {
                Ping.Reply reply = handler.apply(ping);
                home.runOnContext(returned -> answered.complete(reply));
            });
            return answered.future();
        }));
    }

    /** A failed ping has no callback: the lease expires, and the schedule counts the node as unreachable. */
    void send(int nodeId, Ping ping, Consumer<Ping.Reply> onReply) {
        if (!links.send(nodeId, ping, onReply)) {
            controller.context().runOnContext(any -> sendOnBus(nodeId, ping, onReply));
        }
    }

    private void sendOnBus(int nodeId, Ping ping, Consumer<Ping.Reply> onReply) {
        bus.askEvenIfFenced(nodeId, ping, timeoutMs)
                .onSuccess(reply -> links.context().runOnContext(any -> {
                    onReply.accept(reply);
                    links.connect(nodeId);
                }));
    }

    /** Completes on the controller's context. */
    Future<Void> close() {
        links.close();
        return Future.future(closed -> controller
                .context()
                .runOnContext(any -> (consumer == null ? Future.<Void>succeededFuture() : consumer.unregister())
                        .onComplete(closed)));
    }
}
