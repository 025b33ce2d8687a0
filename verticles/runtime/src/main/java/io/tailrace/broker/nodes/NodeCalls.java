// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends {@link NodeCall}s, and bounds their number. Thread-safe; futures complete on the caller's context. */
public final class NodeCalls {

    private static final Logger LOG = LoggerFactory.getLogger(NodeCalls.class);
    /** Reads have a limit of their own, so that they cannot crowd out writes and transaction markers. */
    private static final int MAX_IN_FLIGHT = 1 << 14;

    private final NodeChannel<NodeCall, NodeCall> channel;
    private final AtomicInteger reads = new AtomicInteger();
    private final AtomicInteger others = new AtomicInteger();

    /** Create one for each Vert.x instance. */
    public NodeCalls(Vertx vertx, MetadataView metadata) {
        this.channel = NodeChannel.withCodec(vertx, metadata, Addresses::gateway, NodeCall.class, "tailrace.gateway");
    }

    /** Fails as {@link NodeChannel#ask} does, or if too many calls are in flight. */
    public Future<NodeCall> ask(int nodeId, NodeCall call, long timeoutMs) {
        boolean isRead = call instanceof NodeCall.ReadAt
                || (call instanceof NodeCall.Locate it && it.sender().isEmpty());
        AtomicInteger inFlight = isRead ? reads : others;
        if (inFlight.incrementAndGet() > MAX_IN_FLIGHT) {
            inFlight.decrementAndGet();
            return Future.failedFuture(NodeRequestException.abandoned("too many calls to other nodes wait"));
        }
        return channel.ask(nodeId, call, timeoutMs).onComplete(done -> inFlight.decrementAndGet());
    }

    /** Serves the calls to this node on the calling context. */
    MessageConsumer<?> serve(int nodeId, Function<NodeCall, Future<? extends NodeCall>> handler) {
        return channel.serve(
                nodeId,
                call -> handler.apply(call).<NodeCall>map(response -> response).otherwise(failure -> {
                    LOG.atLevel(NodeChannel.levelOf(failure))
                            .setCause(failure)
                            .log(
                                    "could not answer a call of another node; call={}",
                                    call.getClass().getSimpleName());
                    return new NodeCall.Failed(String.valueOf(failure.getMessage()));
                }));
    }
}
