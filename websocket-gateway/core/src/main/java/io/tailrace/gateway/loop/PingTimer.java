// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Pings the long-lived connections of one event loop. One timer serves all of them, a few per tick, because thousands
 * of pings at once would delay other traffic.
 */
public final class PingTimer {

    /** The number of timer ticks in one round of pings. Each connection is checked in one of them. */
    static final int TICKS = 250;

    private static final long NO_TIMER = -1;
    private static final long RECHECK_MS = 100;
    private static final int RECHECKS_PER_STEP = 5_000;
    private static final int TICKS_PER_WATCH = 5;

    private final Vertx vertx;
    private final int most;
    private final long tickMs;

    /**
     * The connections, grouped by the timer tick in which they are checked. A connection's tick follows from its
     * identity hash, so it can be removed without a search.
     */
    private final List<Set<KeepAliveConnection>> rounds = new ArrayList<>(TICKS);

    private long timer = NO_TIMER;
    private int tick;
    private final AtomicInteger size = new AtomicInteger();
    private int recheckedTick;

    /** The number of groups that must still be rechecked. */
    private int uncheckedTicks;

    private Supplier<Object> watched = () -> "";
    private Object lastWatched = "";

    /**
     * @param most the maximum number of connections
     * @param roundMs how often each connection is checked
     */
    public PingTimer(Vertx vertx, int most, long roundMs) {
        this.vertx = vertx;
        this.most = most;
        this.tickMs = Math.max(1, roundMs / TICKS);
        for (int i = 0; i < TICKS; i++) {
            rounds.add(new HashSet<>());
        }
    }

    /** Returns true if a new long-lived connection must be refused, by this loop's limit or the node's memory budget. */
    public boolean isFull() {
        return size() >= most || !GatewayMemory.of(vertx).admitsClient();
    }

    private Set<KeepAliveConnection> round(KeepAliveConnection connection) {
        return rounds.get(Math.floorMod(System.identityHashCode(connection), TICKS));
    }

    public void add(KeepAliveConnection connection) {
        size.addAndGet(round(connection).add(connection) ? 1 : 0);
        if (timer == NO_TIMER) {
            timer = vertx.setPeriodic(tickMs, due -> tick(SteadyClock.nowMs()));
        }
    }

    public void remove(KeepAliveConnection connection) {
        size.addAndGet(round(connection).remove(connection) ? -1 : 0);
        if (size() == 0 && timer != NO_TIMER) {
            vertx.cancelTimer(timer);
            timer = NO_TIMER;
        }
    }

    /** Checks the connections that belong to the next timer tick. */
    void tick(long nowMs) {
        tick = (tick + 1) % TICKS;
        List.copyOf(rounds.get(tick)).forEach(connection -> connection.pingTimer(nowMs));
        if (tick % TICKS_PER_WATCH == 0) {
            Object now = watched.get();
            if (!now.equals(lastWatched)) {
                recheck();
            }
            lastWatched = now;
        }
    }

    /** Polls a value while there are connections, and calls {@link #recheck} whenever it has changed. */
    public void watch(Supplier<Object> value) {
        watched = value;
    }

    /**
     * Returns true while the ping timer is running. It stops when there are no connections, so that an idle node uses
     * no CPU for it.
     */
    boolean isRunning() {
        return timer != NO_TIMER;
    }

    /**
     * Asks all clients to reconnect, and closes their connections.
     *
     * @param spreadMs the time over which the reconnects are spread
     */
    public void drain(long spreadMs) {
        List<KeepAliveConnection> all = all().toList();
        for (int i = 0; i < all.size(); i++) {
            all.get(i).drain((i + 1) * spreadMs / all.size());
        }
    }

    /**
     * Makes every connection check whether its login has ended. The check is delayed by a tenth of a second, so that
     * one check covers many revocations. Many connections take several such steps.
     */
    public void recheck() {
        if (size() == 0) {
            return;
        }
        if (uncheckedTicks == 0) {
            vertx.setTimer(RECHECK_MS, due -> recheckSome());
        }
        uncheckedTicks = TICKS;
    }

    private void recheckSome() {
        List<KeepAliveConnection> some = new ArrayList<>();
        for (; uncheckedTicks > 0 && some.size() < RECHECKS_PER_STEP; uncheckedTicks--) {
            recheckedTick = (recheckedTick + 1) % TICKS;
            some.addAll(rounds.get(recheckedTick));
        }
        if (uncheckedTicks > 0) {
            vertx.setTimer(RECHECK_MS, due -> recheckSome());
        }
        some.forEach(KeepAliveConnection::recheck);
    }

    Stream<KeepAliveConnection> all() {
        return rounds.stream().flatMap(Set::stream);
    }

    /** Returns the number of connections. Any thread may call it. */
    public int size() {
        return size.get();
    }
}
