// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.PromiseInternal;
import io.vertx.core.internal.VertxInternal;

/**
 * Sends messages to other nodes over the Vert.x event bus. The first message to a node opens a connection, which
 * belongs to the sender's context. A worker's thread ends with its verticle, and the bus would then fail to report the
 * connection's end to it. So messages of workers are sent from an event loop.
 *
 * <p>Thread-safe.
 */
public final class NodeBus {

    private final VertxInternal vertx;
    private final ContextInternal loop;

    public NodeBus(Vertx vertx) {
        this.vertx = (VertxInternal) vertx;
        this.loop = this.vertx.createEventLoopContext();
    }

    /**
     * Closes a node's Vert.x instance, and discards all further messages to nodes. Vert.x 5.2 writes to a closing
     * connection on the sender's thread, although only the connection's event loop may do so. The other nodes treat a
     * discarded reply like one that was lost with its connection.
     */
    public static Future<Void> close(Vertx vertx) {
        if (vertx.isClustered()) {
            vertx.eventBus().addOutboundInterceptor(delivery -> {
                // A call stays inside this node.
                if (delivery.body() instanceof Call<?>) {
                    delivery.next();
                }
            });
        }
        return vertx.close();
    }

    /** Sends a request. The reply, or the event bus's failure, arrives on the calling context. */
    public <T> Future<Message<T>> ask(String address, Object request, DeliveryOptions options) {
        ContextInternal caller = vertx.getOrCreateContext();
        if (caller.isEventLoopContext()) {
            return vertx.eventBus().request(address, request, options);
        }
        PromiseInternal<Message<T>> answer = caller.promise();
        loop.runOnContext(
                any -> vertx.eventBus().<T>request(address, request, options).onComplete(answer));
        return answer.future();
    }

    public void answer(Message<?> request, Object answer, DeliveryOptions options) {
        if (vertx.getOrCreateContext().isEventLoopContext()) {
            request.reply(answer, options);
        } else {
            loop.runOnContext(any -> request.reply(answer, options));
        }
    }
}
