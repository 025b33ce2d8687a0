// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

/** Tracks the timeouts of one connection. It does no I/O, and only the connection's event loop uses it. */
final class ConnectionClock {

    /** The result of a timeout check. */
    enum Verdict {
        FINE(""),
        IDLE(""),
        /** No further bytes of a partial frame arrived within the timeout. */
        STUCK_FRAME("timed out waiting for the rest of a frame"),
        /** A frame arrives slowly. This closes the connection only while other frames wait for memory. */
        SLOW_FRAME("sends a frame too slowly while memory is short"),
        NOT_AUTHENTICATED("authentication took too long"),
        /**
         * The client has read no response bytes for several checks. This closes the connection only while memory is
         * short.
         */
        STALLED("reads no responses while memory is short");

        private final String reason;

        Verdict(String reason) {
            this.reason = reason;
        }

        /** Returns the reason for the log. */
        String reason() {
            return reason;
        }

        /** Returns true if the connection must be closed now. */
        boolean isFinal(NodeMemory memory) {
            return switch (this) {
                case FINE -> false;
                case SLOW_FRAME -> memory.frames().isShort();
                case STALLED -> !memory.responses().isAmple();
                case IDLE, STUCK_FRAME, NOT_AUTHENTICATED -> true;
            };
        }
    }

    /**
     * A snapshot of a connection.
     *
     * @param awaitsFrame true if a partial frame has arrived and reading is not paused
     * @param frameNumber identifies the partial frame
     * @param partialBytes the bytes of that frame that have arrived
     * @param busy true if requests are in flight
     * @param pendingBytes the response bytes that the client has not read
     */
    record Observed(
            boolean authenticated,
            boolean awaitsFrame,
            long frameNumber,
            int partialBytes,
            boolean busy,
            long pendingBytes) {

        /** Returns true if the connection is only waiting for the client's next request. */
        boolean isQuiet() {
            return authenticated && !awaitsFrame && !busy && pendingBytes == 0;
        }
    }

    /** Enough checks to outlast a garbage collection in the client. */
    private static final int STALLED_CHECKS = 3;

    private final ConnectionLimits rules;
    private final long openedMs;
    private long activeMs;
    private long frameNumber;
    private int partialBytes;
    private long frameSinceMs;
    private long progressMs;
    private long pendingBytes;
    private boolean active;
    private int stalledChecks;

    ConnectionClock(ConnectionLimits rules, long nowMs) {
        this.rules = rules;
        this.openedMs = nowMs;
        this.activeMs = nowMs;
        this.frameSinceMs = nowMs;
        this.progressMs = nowMs;
    }

    /**
     * Records activity on the connection. This only sets a flag, and the next timeout check supplies the time, so a
     * busy connection never reads the clock.
     */
    void active() {
        active = true;
    }

    /** Checks the timeouts. Their precision is the interval between these calls. */
    Verdict check(long nowMs, Observed now) {
        if (active || now.busy() || now.pendingBytes() != pendingBytes) {
            activeMs = nowMs;
        }
        active = false;
        stalledChecks = now.pendingBytes() > 0 && now.pendingBytes() == pendingBytes ? stalledChecks + 1 : 0;
        pendingBytes = now.pendingBytes();
        boolean another = !now.awaitsFrame() || now.frameNumber() != frameNumber;
        if (another) {
            frameSinceMs = nowMs;
        }
        if (another || now.partialBytes() != partialBytes) {
            progressMs = nowMs;
        }
        frameNumber = now.frameNumber();
        partialBytes = now.partialBytes();
        if (!now.authenticated() && nowMs - openedMs > rules.authenticationMs()) {
            return Verdict.NOT_AUTHENTICATED;
        }
        if (nowMs - progressMs > rules.partialFrameMs()) {
            return Verdict.STUCK_FRAME;
        }
        if (nowMs - activeMs > rules.idleMs()) {
            return Verdict.IDLE;
        }
        if (nowMs - frameSinceMs > rules.partialFrameMs(now.partialBytes())) {
            return Verdict.SLOW_FRAME;
        }
        return stalledChecks >= STALLED_CHECKS ? Verdict.STALLED : Verdict.FINE;
    }
}
