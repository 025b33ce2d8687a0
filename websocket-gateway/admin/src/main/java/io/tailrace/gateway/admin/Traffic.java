// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.protocol.time.SteadyClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The node's recent traffic, for the console's charts: one point per {@link #INTERVAL_MS}, for half an hour. Thread-safe. */
public final class Traffic {

    public static final long INTERVAL_MS = 2_000;

    private static final int MAX_SAMPLES = 900;

    private final Supplier<Totals> totals;
    private final Supplier<Optional<Overload>> overload;
    private final Deque<Point> points = new ArrayDeque<>();
    private final Supplier<Map<String, Long>> crossRackTotals;
    private List<CrossRack> crossRack = List.of();
    private Totals last;
    private long lastMs;

    /**
     * The node's traffic counters since its start, and its current number of connections. The byte counts are those of
     * Kafka clients.
     */
    public record Totals(long bytesIn, long bytesOut, long requests, long connections) {}

    /** The node's traffic in one interval, as rates per second, and its number of connections at that time. */
    public record Point(long timeMs, double bytesIn, double bytesOut, double requests, long connections) {}

    /**
     * Why the node slows producers down.
     *
     * @param cause a label for programs, such as {@code cpu}
     * @param reason an explanation for people
     */
    public record Overload(String cause, String reason) {}

    /** The bytes that the node has exchanged with other racks for one cause: since its start, and in the last interval. */
    public record CrossRack(String cause, long bytes, double bytesPerSecond) {}

    public Traffic(Supplier<Totals> totals, Supplier<Optional<Overload>> overload) {
        this(totals, overload, Map::of);
    }

    /** @param crossRackTotals the bytes between racks, by cause */
    public Traffic(
            Supplier<Totals> totals,
            Supplier<Optional<Overload>> overload,
            Supplier<Map<String, Long>> crossRackTotals) {
        this.crossRackTotals = crossRackTotals;
        this.totals = totals;
        this.overload = overload;
        this.last = totals.get();
        this.lastMs = SteadyClock.nowMs();
    }

    /** Adds a point. Call it every {@link #INTERVAL_MS}. */
    public synchronized void tick() {
        long nowMs = SteadyClock.nowMs();
        Totals now = totals.get();
        double seconds = Math.max(1, nowMs - lastMs) / 1000.0;
        points.addLast(new Point(
                System.currentTimeMillis(),
                (now.bytesIn() - last.bytesIn()) / seconds,
                (now.bytesOut() - last.bytesOut()) / seconds,
                (now.requests() - last.requests()) / seconds,
                now.connections()));
        if (points.size() > MAX_SAMPLES) {
            points.removeFirst();
        }
        Map<String, Long> before = crossRack.stream().collect(Collectors.toMap(CrossRack::cause, CrossRack::bytes));
        crossRack = crossRackTotals.get().entrySet().stream()
                .map(it -> new CrossRack(
                        it.getKey(), it.getValue(), (it.getValue() - before.getOrDefault(it.getKey(), 0L)) / seconds))
                .toList();
        last = now;
        lastMs = nowMs;
    }

    /** Returns why the node is slowing producers down, or empty if it is not overloaded. */
    public Optional<Overload> overload() {
        return overload.get();
    }

    /** Returns the traffic with other racks. It is empty if the node has no rack. */
    public synchronized List<CrossRack> crossRack() {
        return crossRack;
    }

    /** Returns the recorded traffic points, oldest first. */
    public synchronized List<Point> points() {
        return new ArrayList<>(points);
    }
}
