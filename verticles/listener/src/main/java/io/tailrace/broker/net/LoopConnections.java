// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.tailrace.broker.relay.ProxyHeader;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Kafka connections of one event loop, from sockets and WebSockets. It admits them, checks their deadlines and closes them. */
final class LoopConnections {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaListener.class);

    /** The interval of timeout checks. Timeouts are whole seconds, so one timer serves all connections. */
    private static final long SWEEP_MS = 500;

    /**
     * An idle connection is checked at least once in this many sweeps. Checking thousands of them each time would be
     * most of an idle node's work.
     */
    private static final long PASSES = 20;

    /** Skipped sweeps may delay the idle timeout by its length divided by this number. */
    private static final long IDLE_SHARE = 20;

    private static final long NONE = -1;

    private final Vertx vertx;
    private final Context context;
    private final ConnectionServices services;
    private final Set<ClientConnection> connections = new HashSet<>();
    private @Nullable Promise<Void> draining;

    /** The id of the sweep timer, which runs only while there are connections. */
    private long sweepId = NONE;

    private long sweeps;

    /** Call this on the event loop of {@code context}. The timer ends with that context. */
    LoopConnections(Vertx vertx, Context context, ConnectionServices services) {
        this.vertx = vertx;
        this.context = context;
        this.services = services;
    }

    /**
     * Admits a connection, or closes it if a limit is reached.
     *
     * @param last the pipeline handler before which the Kafka handler is inserted
     */
    void take(ChannelHandlerContext last) {
        InetSocketAddress remote = ProxyHeader.client(last.channel());
        long waitMs = remote == null ? ConnectionAdmission.REFUSED : admit(last.channel(), remote);
        if (remote == null || waitMs == ConnectionAdmission.REFUSED) {
            ChannelFuture unused = last.close(); // bypasses Vert.x, which would wait for a close frame
            return;
        }
        serve(last, remote, services).waitForTurn(waitMs);
    }

    /** See {@link ConnectionServices#admit}. A listener that is closing refuses every connection. */
    long admit(Channel channel, InetSocketAddress remote) {
        return isDraining() ? ConnectionAdmission.REFUSED : services.admit(channel, remote);
    }

    boolean isDraining() {
        return draining != null;
    }

    /** Serves a connection that has been admitted. */
    ClientConnection serve(ChannelHandlerContext last, InetSocketAddress remote, ConnectionServices own) {
        ClientConnection connection = new ClientConnection(context, own, remote, this::onClosed);
        connections.add(connection);
        services.deps().counts().users().add(this);
        context.runOnContext(taken -> updateSweepTimer());
        last.pipeline().addBefore(last.name(), "kafka", connection);
        return connection;
    }

    /** Completes when all connections are closed or the drain timeout has expired. Thread-safe. */
    Future<Void> drain() {
        Promise<Void> done = Promise.promise();
        context.runOnContext(start -> {
            draining = done;
            LOG.debug("draining: listener={} connections={}", services.config().name(), connections.size());
            Set.copyOf(connections).forEach(ClientConnection::drain);
            long timer = vertx.setTimer(Math.max(1, services.config().drainMs()), late -> onDrainTimeout(done));
            done.future().onComplete(end -> vertx.cancelTimer(timer));
            completeIfDrained();
        });
        return done.future();
    }

    /** Closes the connections of a user, and returns their number. Thread-safe. */
    Future<Integer> disconnect(String user) {
        Promise<Integer> closed = Promise.promise();
        context.runOnContext(here -> {
            List<ClientConnection> found =
                    connections.stream().filter(it -> it.belongsTo(user)).toList();
            found.forEach(ClientConnection::dismiss);
            closed.complete(found.size());
        });
        return closed.future();
    }

    private void onDrainTimeout(Promise<Void> done) {
        if (done.tryComplete()) {
            LOG.warn(
                    "connections cut while they were busy: listener={} count={}",
                    services.config().name(),
                    connections.size());
        }
    }

    private void completeIfDrained() {
        Promise<Void> done = draining;
        if (done != null && connections.isEmpty()) {
            done.tryComplete();
        }
    }

    private void onClosed(ClientConnection connection) {
        connections.remove(connection);
        if (connections.isEmpty()) {
            services.deps().counts().users().remove(this);
        }
        completeIfDrained();
    }

    private void updateSweepTimer() {
        if (sweepId == NONE && !connections.isEmpty()) {
            sweepId = vertx.setPeriodic(SWEEP_MS, timer -> sweep());
        } else if (sweepId != NONE && connections.isEmpty()) {
            vertx.cancelTimer(sweepId);
            sweepId = NONE;
        }
    }

    private void sweep() {
        long nowMs = SteadyClock.nowMs();
        boolean passes = ++sweeps % passes(services.config().connections().idleMs()) != 0;
        List<ClientConnection> due = new ArrayList<>(); // a copy, because a sweep may close connections
        for (ClientConnection connection : connections) {
            if (!passes || !connection.isAtRest()) {
                due.add(connection);
            }
        }
        due.forEach(connection -> connection.sweep(nowMs));
        if (services.deps().memory().heap().isShort()) {
            endLongPolls();
        }
        updateSweepTimer();
    }

    /** Returns the number of sweeps between two checks of an idle connection. */
    static long passes(long idleMs) {
        return Math.clamp(idleMs / IDLE_SHARE / SWEEP_MS, 1, PASSES);
    }

    /** Ends long polls to free their heap. Their clients poll again. */
    private void endLongPolls() {
        for (ClientConnection connection : Set.copyOf(connections)) {
            connection.endLongPolls();
        }
    }
}
