// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.ChannelGroupFuture;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.ssl.SslHandler;
import io.tailrace.broker.relay.RelayHeader;
import io.tailrace.broker.relay.Routing;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.internal.ContextInternal;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The new and the relayed connections of one event loop, on a listener with {@link Routing}. */
final class RoutingLoop {

    /**
     * The maximum number of streams that this loop opens to one node at a time. Their handshakes run on the event loop of
     * that node's cluster port, where a mass reconnect would delay replication.
     */
    private static final int MAX_DIALS = 4;

    private static final long SWEEP_MS = 500;
    private static final long NONE = -1;

    /** The parts that all loops of a listener share. Thread-safe. */
    interface Listener {

        Routing routing();

        WrongNodeWatch.Refreshes refreshes();

        /** Returns the next loop for relayed traffic. */
        RoutingLoop nextRelayLoop();
    }

    private final ContextInternal context;
    private final Listener listener;
    private final ConnectionServices services;
    private final LoopConnections connections;

    /** The cluster port would close these only when the node stops. */
    private final ChannelGroup adopted;

    private final Set<Relay> relays = new HashSet<>();
    private final Map<Integer, Dials> dials = new HashMap<>();
    private long sweepId = NONE;
    private boolean closed;

    /** The relays that wait for a stream to one node. The connection limits bound their number. */
    private static final class Dials {
        final SequencedSet<Relay> waiting = new LinkedHashSet<>();
        int inFlight;
    }

    RoutingLoop(ContextInternal context, Listener listener, ConnectionServices services, LoopConnections connections) {
        this.context = context;
        this.listener = listener;
        this.services = services;
        this.connections = connections;
        this.adopted = new DefaultChannelGroup(context.nettyEventLoop(), true);
    }

    Routing routing() {
        return listener.routing();
    }

    ConnectionServices services() {
        return services;
    }

    WrongNodeWatch.Refreshes refreshes() {
        return listener.refreshes();
    }

    LoopConnections connections() {
        return connections;
    }

    /** Returns null for a plaintext listener. */
    @Nullable
    SslHandler newTlsHandler(InetSocketAddress client) {
        return services.config()
                .tls()
                .map(tls -> tls.newHandler(ByteBufAllocator.DEFAULT, client.getHostString(), client.getPort()))
                .orElse(null);
    }

    boolean isClusterLoop() {
        return routing().network().isClusterLoop(eventLoop());
    }

    private EventLoop eventLoop() {
        return context.nettyEventLoop();
    }

    /** Takes a connection that the listener has accepted. */
    void accept(Channel channel) {
        if (channel.remoteAddress() instanceof InetSocketAddress peer) {
            new UnroutedConnection(this, channel, peer).accept();
        } else {
            Channels.close(channel);
        }
    }

    /** Takes a stream from another node. Call this on the stream's event loop, before it reads again. */
    void adopt(Channel stream, RelayHeader header) {
        stream.attr(Channels.ADOPTED).set(true);
        stream.config().setAutoRead(false);
        Channels.configure(stream);
        adopted.add(stream);
        // The cluster port's response is flushed when the current read ends.
        stream.eventLoop().execute(() -> {
            Channels.strip(stream, header);
            Channels.move(stream, eventLoop(), () -> {
                if (stream.isActive()) {
                    new UnroutedConnection(this, stream, header.client()).adopt();
                }
            });
        });
    }

    /** Relays an admitted connection, on another loop if this one serves the cluster port. */
    void relay(Relay relay) {
        RoutingLoop loop = isClusterLoop() ? listener.nextRelayLoop() : this;
        Channels.move(relay.client(), loop.eventLoop(), () -> loop.context.dispatch(() -> loop.start(relay)));
    }

    private void start(Relay relay) {
        Dials queue = dials.computeIfAbsent(relay.nodeId(), id -> new Dials());
        relays.add(relay);
        queue.waiting.add(relay);
        relay.start(
                () -> {
                    relays.remove(relay);
                    queue.waiting.remove(relay);
                    services.closed(relay.address());
                },
                failure -> services.crashed(relay.address(), failure));
        if (closed) {
            relay.close();
            return;
        }
        if (sweepId == NONE) {
            sweepId = context.owner().setPeriodic(SWEEP_MS, timer -> sweep());
        }
        dial(relay.nodeId(), queue);
    }

    private void dial(int nodeId, Dials queue) {
        ListenerConfig config = services.config();
        while (queue.inFlight < MAX_DIALS && !queue.waiting.isEmpty()) {
            Relay relay = queue.waiting.removeFirst();
            RelayHeader header =
                    new RelayHeader(nodeId, config.name(), config.tls().isPresent(), relay.address());
            queue.inFlight++;
            // The result arrives within a read of the stream, whose handlers must finish before they are removed.
            routing()
                    .network()
                    .open(
                            nodeId,
                            header,
                            new FrameReads(relay::readBuffer),
                            config.connections().authenticationMs())
                    .onComplete(opened -> context.runOnContext(later -> {
                        if (opened.succeeded()) {
                            Channels.strip(opened.result(), header);
                            relay.connect(opened.result());
                        } else if (relays.contains(relay)) {
                            services.relayFailed(
                                    relay.address(),
                                    nodeId,
                                    String.valueOf(opened.cause().getMessage()));
                            relay.close();
                        }
                        queue.inFlight--;
                        dial(nodeId, queue);
                    }));
        }
        if (queue.inFlight == 0) {
            dials.remove(nodeId);
        }
    }

    private void sweep() {
        long nowMs = SteadyClock.nowMs();
        for (Relay relay : List.copyOf(relays)) {
            String reason = relay.expired(nowMs, services.config().connections());
            if (reason == null) {
                continue;
            }
            if (relay.isConnected()) {
                services.broken(relay.address(), reason);
            } else {
                services.relayFailed(relay.address(), relay.nodeId(), reason);
            }
            relay.close();
        }
        if (relays.isEmpty()) {
            context.owner().cancelTimer(sweepId);
            sweepId = NONE;
        }
    }

    /** Closes the relays. They outlast the listener's own connections, because their targets are healthy. */
    void close() {
        closed = true;
        List.copyOf(relays).forEach(Relay::close);
        ChannelGroupFuture unused = adopted.close();
    }
}
