// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

import io.tailrace.gateway.session.MoveRequest;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;

/** The long-lived connections of all event loops of a node. Its futures complete on the context that it was given. */
final class NodeClients {

    /** The time limit is divided into this many intervals, so that a longer limit also slows the move of a few clients. */
    private static final long STEPS = 1_000;

    private static final long MIN_INTERVAL_MS = 10;
    private static final long MAX_INTERVAL_MS = 100;

    /** A client that cannot move reconnects after one to three times this delay. An EventSource keeps it for later breaks. */
    private static final long RECONNECT_MS = 250;

    private final ContextInternal context;
    private final Map<Context, PingTimer> loops = new ConcurrentHashMap<>();

    record Client(Context loop, KeepAliveConnection connection, boolean canMove) {

        private void sendAway(MoveRequest request) {
            if (canMove) {
                connection.move(request);
            } else {
                connection.dismiss(ThreadLocalRandom.current().nextLong(RECONNECT_MS, 3 * RECONNECT_MS));
            }
        }
    }

    /** The number of clients that are asked in each interval. */
    record Pace(long clients, long intervalMs) {

        static Pace of(int clients, long withinMs) {
            long intervalMs = Math.clamp(Math.ceilDiv(withinMs, STEPS), MIN_INTERVAL_MS, MAX_INTERVAL_MS);
            return new Pace(Math.ceilDiv(clients, Math.max(1, withinMs / intervalMs)), intervalMs);
        }
    }

    NodeClients(ContextInternal context) {
        this.context = context;
    }

    void add(Context loop, PingTimer connections) {
        loops.put(loop, connections);
    }

    boolean isListening() {
        return !loops.isEmpty();
    }

    long count() {
        return loops.values().stream().mapToLong(PingTimer::size).sum();
    }

    /** Returns the clients in random order, but those that can move first: the others could return until a load balancer reacts. */
    Future<List<Client>> list(MoveRequest.Reason reason) {
        List<Future<List<Client>>> parts = new ArrayList<>();
        loops.forEach((loop, connections) -> {
            Promise<List<Client>> part = context.promise();
            loop.runOnContext(there -> part.complete(connections
                    .all()
                    .map(it -> new Client(loop, it, it.canMove(reason)))
                    .toList()));
            parts.add(part.future());
        });
        return Future.all(parts).map(done -> {
            List<Client> all = new ArrayList<>();
            parts.forEach(part -> all.addAll(part.result()));
            Collections.shuffle(all, ThreadLocalRandom.current());
            all.sort(Comparator.comparing(it -> !it.canMove));
            return all;
        });
    }

    /** Asks the clients to move one after the other, within the request's time, and closes those that cannot move. */
    Future<Void> sendAway(List<Client> clients, MoveRequest request, BooleanSupplier isCancelled) {
        if (clients.isEmpty()) {
            return Future.succeededFuture();
        }
        Promise<Void> done = context.promise();
        Iterator<Client> rest = clients.iterator();
        Pace pace = Pace.of(clients.size(), request.withinMs());
        context.setPeriodic(pace.intervalMs, timer -> {
            for (long i = 0; i < pace.clients && rest.hasNext() && !isCancelled.getAsBoolean(); i++) {
                Client client = rest.next();
                client.loop.runOnContext(there -> client.sendAway(request));
            }
            if (!rest.hasNext() || isCancelled.getAsBoolean()) {
                context.owner().cancelTimer(timer);
                done.complete();
            }
        });
        return done.future();
    }
}
