// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.bus.Bus;
import io.tailrace.cluster.bus.ShareCall;
import io.tailrace.protocol.time.SteadyClock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The limited set of share sessions on this node, one for each member. A member opens one with epoch 0, continues with
 * 1, 2, ..., and closes it with -1. It also ends with its connection. Its locks are then released at once, so other
 * members do not wait for a dead consumer.
 *
 * <p>Thread-safe.
 */
public final class ShareSessions {

    static final int OPENING_EPOCH = 0;
    static final int CLOSING_EPOCH = -1;

    private static final Logger LOG = LoggerFactory.getLogger(ShareSessions.class);

    private record Member(String groupId, String memberId) {}

    private final Bus bus;
    private final int slots;
    private final Map<Member, ShareSession> sessions = new HashMap<>();

    /**
     * @param slots the maximum number of sessions
     */
    public ShareSessions(Bus bus, int slots) {
        this.bus = bus;
        this.slots = slots;
    }

    /**
     * Opens a session, replacing the member's old one; the member keeps its locks. Returns null if the cache is full.
     */
    synchronized @Nullable ShareSession open(String groupId, String memberId, long connectionId) {
        Member member = new Member(groupId, memberId);
        if (sessions.size() >= slots && !sessions.containsKey(member)) {
            long nowMs = SteadyClock.nowMs();
            sessions.values().removeIf(session -> session.isStale(nowMs));
        }
        if (sessions.size() >= slots && !sessions.containsKey(member)) {
            return null;
        }
        ShareSession session = new ShareSession(connectionId);
        sessions.put(member, session);
        return session;
    }

    synchronized @Nullable ShareSession find(String groupId, String memberId) {
        return sessions.get(new Member(groupId, memberId));
    }

    /** Validates the request's epoch and advances the session. Returns NONE on success. */
    Errors advance(@Nullable ShareSession session, int epoch) {
        if (session == null) {
            return Errors.SHARE_SESSION_NOT_FOUND;
        }
        return epoch == CLOSING_EPOCH || session.advance(epoch) ? Errors.NONE : Errors.INVALID_SHARE_SESSION_EPOCH;
    }

    /** Closes the session at the member's request, and releases its locks. */
    void close(String groupId, String memberId) {
        synchronized (this) {
            sessions.remove(new Member(groupId, memberId));
        }
        release(groupId, memberId);
    }

    /** Ends the sessions of a closed connection, except those that another connection has reopened. */
    public void connectionClosed(long connectionId) {
        take(session -> session.connectionId() == connectionId)
                .forEach(member -> release(member.groupId(), member.memberId()));
    }

    private synchronized List<Member> take(Predicate<ShareSession> which) {
        List<Member> taken = new ArrayList<>();
        sessions.entrySet().removeIf(entry -> which.test(entry.getValue()) && taken.add(entry.getKey()));
        return taken;
    }

    private void release(String groupId, String memberId) {
        bus.askShare(new ShareCall.Release(groupId, memberId))
                .onFailure(lost -> LOG.debug(
                        "group={} member={}: could not release the locks; they will expire", groupId, memberId, lost));
    }
}
