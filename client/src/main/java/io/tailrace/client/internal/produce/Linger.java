// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The waits in which a writer lets its batches grow. A configured wait starts with its first record. Without one, waits
 * follow each other for as long as {@link SendRate} says. It runs only on the client's context.
 */
final class Linger {

    private static final long AUTOMATIC = -1;
    private static final long NO_TIMER = -1;

    private final Vertx vertx;
    private final long fixedMs;
    private final Runnable onEnd;
    private final SendRate rate = new SendRate(SteadyClock.nowMs());

    /** The tasks that drain inboxes. While the writer lingers, a new record in an inbox does not schedule its task. */
    private final Set<Runnable> readers = new LinkedHashSet<>();

    private long timerId = NO_TIMER;

    /**
     * @param fixed empty to linger only while sends are frequent
     * @param onEnd called at the end of each wait
     */
    Linger(Vertx vertx, Optional<Duration> fixed, Runnable onEnd) {
        this.vertx = vertx;
        this.fixedMs = fixed.map(time -> time.isZero() ? 0 : Math.max(1, time.toMillis()))
                .orElse(AUTOMATIC);
        this.onEnd = onEnd;
    }

    boolean isWaiting() {
        return timerId != NO_TIMER;
    }

    /** @param overlaps true if an earlier record has no result yet */
    void onRecord(boolean overlaps) {
        if (overlaps) {
            rate.addOverlappingRecord();
        }
        if (fixedMs > 0 && !isWaiting()) {
            timerId = vertx.setTimer(fixedMs, due -> {
                readInboxes();
                end();
            });
        }
    }

    /** Notes that the writer has sent a round of requests. */
    void onRequests() {
        if (fixedMs == AUTOMATIC && !isWaiting() && rate.addRequests(SteadyClock.nowMs())) {
            startAutomaticWait();
        }
    }

    private void startAutomaticWait() {
        timerId = vertx.setTimer(SendRate.WAIT_MS - SendRate.PROBE_MS, due -> {
            timerId = vertx.setTimer(SendRate.PROBE_MS, over -> endProbe());
            readInboxes();
            rate.startProbe();
        });
    }

    private void endProbe() {
        readInboxes();
        if (isWaiting() && rate.endProbe(SteadyClock.nowMs())) {
            startAutomaticWait();
            onEnd.run();
        } else {
            end();
        }
    }

    /** Ends the current wait, if there is one, and starts no further automatic one. */
    void end() {
        if (isWaiting()) {
            vertx.cancelTimer(timerId);
            timerId = NO_TIMER;
            readInboxes();
            onEnd.run();
        }
    }

    /** Runs the reader once more before the current wait ends. */
    void readBeforeEnd(Runnable reader) {
        readers.add(reader);
    }

    private void readInboxes() {
        List<Runnable> all = List.copyOf(readers);
        readers.clear();
        all.forEach(Runnable::run);
    }
}
