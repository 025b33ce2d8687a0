// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.tailrace.client.internal.net.Connections.Use;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds nodes that have gone silent without closing their connections. While a response is overdue, it polls the
 * metadata through other nodes, and reports the node once the cluster no longer lists it.
 *
 * <p>Silence alone closes nothing, because a healthy broker also delays responses: under back-pressure, during a
 * rebalance, or while it waits for a silent follower. It runs only on the client's context.
 */
final class NodeWatch {

    /** Polls have their own connections, so that they do not wait behind overdue requests. */
    private static final Use POLLS = new Use("watch");

    /** The silence after which a response is overdue. It exceeds the 500 ms for which a fetch waits for records. */
    private static final long OVERDUE_MS = 750;

    private static final Logger log = LoggerFactory.getLogger("io.tailrace.client.NodeWatch");
    private static final long POLL_MS = 250;

    /** Polls slow down after this time, which covers the sessions of Tailrace's and Kafka's brokers. */
    private static final long FAST_POLLING_MS = 10_000;

    private static final long SLOW_POLL_MS = 1_000;

    /** Polls alternate between this many nodes, because one may be cut off and have old metadata. */
    private static final int POLLED_NODES = 2;

    private static final long NONE = -1;

    private final Vertx vertx;
    private final Connections connections;
    private final KnownNodes nodes;
    private final Function<Connection, Future<?>> fetchNodes;
    private final Consumer<SocketAddress> onFenced;

    /** Spreads the polls of many clients over the nodes. */
    private final int spread = ThreadLocalRandom.current().nextInt(1 << 16);

    private final Set<SocketAddress> inFlight = new HashSet<>();

    /** The addresses whose last poll failed, the most recent failure last. */
    private final List<SocketAddress> failed = new ArrayList<>();

    private long timer = NONE;
    private boolean isPolling;
    private long pollingSinceMs;
    private boolean isPollRequested;
    private int polls;
    private boolean hasEnded;

    /**
     * @param fetchNodes asks a broker for the list of nodes, and passes it to {@code nodes}
     * @param onFenced called with the address of a node that is silent and unlisted
     */
    NodeWatch(
            Vertx vertx,
            Connections connections,
            KnownNodes nodes,
            Function<Connection, Future<?>> fetchNodes,
            Consumer<SocketAddress> onFenced) {
        this.vertx = vertx;
        this.connections = connections;
        this.nodes = nodes;
        this.fetchNodes = fetchNodes;
        this.onFenced = onFenced;
        connections.onWaiting(() -> checkIn(OVERDUE_MS));
    }

    /**
     * Polls once, although nothing is overdue. Call this when metadata has proved wrong: its source may be cut off from
     * the cluster, and would then repeat it forever.
     */
    void requestPoll() {
        if (nodes.size() > 1) {
            isPollRequested = true;
            checkIn(POLL_MS);
        }
    }

    /** Returns the addresses from which a response is overdue. */
    Set<SocketAddress> overdue() {
        Map<SocketAddress, Long> silences = connections.silences(POLLS);
        silences.values().removeIf(ms -> ms < OVERDUE_MS);
        return silences.keySet();
    }

    void end() {
        hasEnded = true;
        vertx.cancelTimer(timer);
    }

    private void checkIn(long ms) {
        if (timer == NONE && !hasEnded) {
            timer = vertx.setTimer(ms, due -> check());
        }
    }

    /** Schedules the next check only while a request waits, so that an idle client has no timer. */
    private void check() {
        timer = NONE;
        long nowMs = SteadyClock.nowMs();
        long longestMs = connections.silences(POLLS).values().stream()
                .max(Comparator.naturalOrder())
                .orElse(NONE);
        if (longestMs < OVERDUE_MS && !isPollRequested) {
            isPolling = false;
            if (longestMs != NONE) {
                checkIn(Math.max(POLL_MS, OVERDUE_MS - longestMs));
            }
            return;
        }
        if (!isPolling) {
            isPolling = true;
            pollingSinceMs = nowMs;
        }
        isPollRequested = false;
        checkIn(nowMs - pollingSinceMs < FAST_POLLING_MS ? POLL_MS : SLOW_POLL_MS);
        poll();
    }

    private void poll() {
        Set<SocketAddress> overdue = overdue();
        List<SocketAddress> candidates = new ArrayList<>(nodes.all());
        Collections.rotate(candidates, spread);
        candidates.removeIf(address -> inFlight.contains(address) || overdue.equals(Set.of(address)));
        candidates.sort(Comparator.<SocketAddress>comparingInt(failed::indexOf)
                .thenComparing(address -> !nodes.isListed(address)));
        if (candidates.isEmpty()) {
            return;
        }
        SocketAddress polled = candidates.get(Math.floorMod(polls++, Math.min(POLLED_NODES, candidates.size())));
        inFlight.add(polled);
        connections.to(polled, POLLS).compose(fetchNodes::apply).onComplete(done -> {
            inFlight.remove(polled);
            failed.remove(polled);
            if (done.succeeded()) {
                overdue().stream()
                        .filter(address -> overdue.contains(address) && nodes.isUnlisted(address))
                        .toList()
                        .forEach(onFenced);
            } else {
                log.debug("cannot poll the metadata at {}", polled, done.cause());
                failed.retainAll(nodes.all());
                failed.add(polled);
            }
        });
    }
}
