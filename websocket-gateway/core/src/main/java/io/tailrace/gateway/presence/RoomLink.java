// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The session between this node and one other. It does no I/O.
 *
 * <p>Within a session, each side has one message in flight, and the other applies each message once and in order. After
 * any doubt, a side begins a session with a higher number, which the other adopts. Both then announce their rooms again.
 * The members of the earlier session stay listed until the new one has had the time to repeat them.
 */
final class RoomLink {

    private static final long NEVER = Long.MAX_VALUE;
    private static final long RETRY_MS = 500;

    /** How long a list waits for a fenced node. It has probably stopped, but it may only have been slow. */
    private static final long FENCED_WAIT_MS = 1_000;

    /** The minimum time between attempts to get the members for which there was no memory. */
    private static final long REFILL_MS = 30_000;

    final int node;
    final RoomOutbox outbox;
    private final Announcements announcements;
    private final RoomViews views;

    private long session;
    private long sent;
    private long received;
    private boolean isInFlight;
    private long sentMs;
    private long retryMs = Long.MIN_VALUE;

    /** A node that starts greets the others, which may be waiting for a message that its last process never got. */
    private boolean mustGreet = true;

    private long unansweredSinceMs = NEVER;

    /** For a fenced node, the later of its fencing and its last reply. */
    private long missedSinceMs = NEVER;

    private long staleSinceMs = NEVER;
    private long incompleteSinceMs = NEVER;

    /** The last announcement from before this session. */
    private long backlog;

    /** @param session a random number, so that a restarted node does not continue a session by accident */
    RoomLink(int node, long session, Announcements announcements, OwnMembers own, RoomViews views) {
        this.node = node;
        this.session = session;
        this.announcements = announcements;
        this.views = views;
        this.outbox = new RoomOutbox(announcements, own, views);
    }

    long session() {
        return session;
    }

    private void begin(long newSession, long nowMs) {
        if (received > 0 && views.markStale(node)) {
            staleSinceMs = Math.min(staleSinceMs, nowMs);
        }
        session = newSession;
        sent = 0;
        received = 0;
        isInFlight = false;
        incompleteSinceMs = NEVER;
        backlog = announcements.last();
        outbox.reset();
    }

    /** Returns true if the message is the next of the session, and must be applied. */
    boolean accept(RoomMessage message, long nowMs) {
        retryMs = nowMs;
        if (!isInFlight && announcements.isEmpty()) {
            // Without rooms, this node does not repeat a failed message, so no reply would show that the other is back.
            unansweredSinceMs = NEVER;
        }
        if (message.session() > session && message.sequence() == 0) {
            begin(message.session(), nowMs);
        }
        if (message.session() == session && message.sequence() == received) {
            received++;
            return true;
        }
        if (message.session() >= session) {
            begin(message.session() + 1, nowMs);
        }
        return false;
    }

    /** Returns the message to send now, if any. Its outcome must be passed to {@link #onReply}. */
    @Nullable
    RoomMessage poll(int from, long time, long nowMs) {
        if (outbox.isOverflowing()) {
            begin(session + 1, nowMs);
            mustGreet = true;
        }
        if (isInFlight || nowMs < retryMs) {
            return null;
        }
        List<RoomEntry> entries = outbox.take();
        boolean isBeatDue =
                isFenced() ? nowMs - sentMs >= RETRY_MS : !announcements.isEmpty() && nowMs - sentMs >= Rooms.BEAT_MS;
        if (entries.isEmpty() && !isBeatDue && !mustGreet) {
            return null;
        }
        // A failure from before an idle time says nothing about the node now.
        unansweredSinceMs = nowMs - sentMs > 2 * Rooms.REPLY_MS ? nowMs : Math.min(unansweredSinceMs, nowMs);
        mustGreet = false;
        isInFlight = true;
        sentMs = nowMs;
        return new RoomMessage(from, session, sent++, time, entries);
    }

    /** @param reply null if the request has failed */
    void onReply(long ofSession, @Nullable Object reply, long nowMs) {
        if (ofSession != session) {
            return;
        }
        if (!(reply instanceof Long other)) {
            begin(session + 1, nowMs);
            retryMs = announcements.isEmpty() ? nowMs : nowMs + RETRY_MS;
            return;
        }
        isInFlight = false;
        unansweredSinceMs = NEVER;
        missedSinceMs = isFenced() ? nowMs : NEVER;
        if (other != session) {
            begin(Math.max(session, other) + 1, nowMs);
            mustGreet = true;
        }
    }

    /** Records that a member of the other node was not kept, for lack of memory. */
    void markIncomplete(long nowMs) {
        incompleteSinceMs = Math.min(incompleteSinceMs, nowMs);
    }

    void tick(long nowMs) {
        outbox.expireSignals(nowMs);
        boolean isSilent = unansweredSinceMs <= nowMs - (Rooms.SILENCE_MS - Rooms.BEAT_MS);
        if (staleSinceMs <= nowMs - Rooms.GRACE_MS && (isSilent || outbox.isConfirmed(backlog))) {
            staleSinceMs = NEVER;
            views.removeStale(node);
        }
        if (incompleteSinceMs <= nowMs - REFILL_MS && views.hasMemory()) {
            begin(session + 1, nowMs);
        }
    }

    /** Returns true if the first list of a room must still wait for the other node's response to an announcement. */
    boolean isAwaited(long announcement, long nowMs) {
        return unansweredSinceMs > nowMs - (isFenced() ? FENCED_WAIT_MS : Rooms.REPLY_MS)
                && !outbox.isConfirmed(announcement);
    }

    void setFenced(boolean isFenced, long nowMs) {
        missedSinceMs = isFenced ? Math.min(missedSinceMs, nowMs) : NEVER;
    }

    boolean isFenced() {
        return missedSinceMs != NEVER;
    }

    /** Returns true if the other node has been fenced and silent for the grace period. */
    boolean isLost(long nowMs) {
        return missedSinceMs <= nowMs - Rooms.GRACE_MS;
    }
}
