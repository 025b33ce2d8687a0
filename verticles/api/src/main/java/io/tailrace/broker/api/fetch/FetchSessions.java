// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.fetch;

import io.tailrace.cluster.memory.MemoryAccount;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The incremental fetch sessions of a node (KIP-227). A consumer opens one with epoch 0, continues with 1, 2, ..., and
 * closes it with -1. Requests and responses in a session contain only the partitions that changed.
 *
 * <p>The number of sessions and of their partitions is limited. When all slots are taken, a new session replaces one
 * that was unused for two minutes, or else a smaller one: large sessions save the most. A consumer without a session
 * uses full fetches. One that has lost its session gets FETCH_SESSION_ID_NOT_FOUND and starts with a full fetch, so it
 * skips nothing.
 *
 * <p>Thread-safe.
 */
public final class FetchSessions {

    static final int NO_SESSION = 0;

    private static final int CLOSING_EPOCH = -1;
    private static final int OPENING_EPOCH = 0;
    private static final long EVICTION_MS = 120_000;

    /** The estimated heap size of a session partition: its position, its target and its map entry. */
    static final long PARTITION_BYTES = 160;

    private final int slots;
    private final MemoryAccount memory;
    private final IntSupplier ids;
    private final Map<Integer, FetchSession> sessions = new HashMap<>();
    private final Map<Integer, Long> chargedBytes = new HashMap<>();

    /**
     * @param slots the maximum number of sessions; 0 for none
     * @param memory the limit for all sessions together; a consumer that would exceed it gets no session, or
     *     loses its session
     * @param ids random numbers for new sessions, so that clients cannot guess each other's ids
     */
    public FetchSessions(int slots, MemoryAccount memory, IntSupplier ids) {
        this.slots = slots;
        this.memory = memory;
        this.ids = ids;
        memory.onExcess(this::shrink);
    }

    /** Evicts sessions until the others fit. Consumers that have left go first, because theirs are the oldest. */
    private synchronized void shrink() {
        while (memory.isOverLimit() && !sessions.isEmpty()) {
            remove(oldest().id());
        }
    }

    private FetchSession oldest() {
        return Collections.min(sessions.values(), Comparator.comparingLong(FetchSession::lastUsedMs));
    }

    /** Opens, advances or closes the request's session, and returns the partitions to fetch. */
    public FetchPlan begin(FetchRequestData request, boolean byTopicId, long nowMs) {
        if (request.sessionEpoch() == CLOSING_EPOCH || request.sessionEpoch() == OPENING_EPOCH) {
            remove(request.sessionId());
            return request.sessionEpoch() == OPENING_EPOCH
                    ? open(request, byTopicId, nowMs)
                    : FetchPlan.full(null, listed(request, byTopicId));
        }
        FetchSession session = find(request.sessionId());
        if (session == null) {
            return FetchPlan.refused(Errors.FETCH_SESSION_ID_NOT_FOUND);
        }
        if (session.isAt(request.sessionEpoch()) && session.byTopicId() != byTopicId) {
            return FetchPlan.refused(Errors.FETCH_SESSION_TOPIC_ID_ERROR);
        }
        if (!session.advance(request.sessionEpoch(), nowMs)) {
            return FetchPlan.refused(Errors.INVALID_FETCH_SESSION_EPOCH);
        }
        int before = session.size();
        session.update(request);
        if (session.size() != before) {
            charge(session);
        }
        if (session.size() > before && memory.isOverLimit()) {
            remove(session.id());
            return FetchPlan.refused(Errors.FETCH_SESSION_ID_NOT_FOUND);
        }
        if (session.size() == 0) {
            remove(session.id());
            return FetchPlan.full(null, List.of());
        }
        return FetchPlan.incremental(session);
    }

    public synchronized int size() {
        return sessions.size();
    }

    /** Returns how many partitions a session has; 0 if there is none of this id. */
    public int sizeOf(int sessionId) {
        FetchSession session = sessionId == NO_SESSION ? null : find(sessionId);
        return session == null ? 0 : session.size();
    }

    private synchronized void charge(FetchSession session) {
        long bytes = session.size() * PARTITION_BYTES;
        Long before = chargedBytes.replace(session.id(), bytes);
        if (before != null) {
            memory.add(bytes - before);
        }
    }

    private FetchPlan open(FetchRequestData request, boolean byTopicId, long nowMs) {
        int size = request.topics().stream()
                .mapToInt(topic -> topic.partitions().size())
                .sum();
        Optional<FetchSession> session = size == 0 ? Optional.empty() : add(byTopicId, size, nowMs);
        if (session.isEmpty()) {
            return FetchPlan.full(null, listed(request, byTopicId));
        }
        session.get().update(request);
        charge(session.get());
        return FetchPlan.full(session.get(), session.get().positions());
    }

    private static List<ReaderPosition> listed(FetchRequestData request, boolean byTopicId) {
        List<ReaderPosition> positions = new ArrayList<>();
        for (FetchTopic topic : request.topics()) {
            for (FetchPartition partition : topic.partitions()) {
                positions.add(new ReaderPosition(
                        FetchSession.target(byTopicId, topic.topicId(), topic.topic(), partition.partition()),
                        partition));
            }
        }
        return positions;
    }

    private synchronized Optional<FetchSession> add(boolean byTopicId, int size, long nowMs) {
        if (slots == 0
                || !memory.allows(size * PARTITION_BYTES)
                || isFullFor(size) && !(evict(size, nowMs) && !isFullFor(size))) {
            return Optional.empty();
        }
        int id = ids.getAsInt();
        while (id == NO_SESSION || sessions.containsKey(id)) {
            id = ids.getAsInt();
        }
        FetchSession session = new FetchSession(id, byTopicId, nowMs);
        sessions.put(id, session);
        chargedBytes.put(id, size * PARTITION_BYTES);
        memory.add(size * PARTITION_BYTES);
        return Optional.of(session);
    }

    private boolean isFullFor(int size) {
        return sessions.size() >= slots || !memory.fits(size * PARTITION_BYTES);
    }

    /**
     * Evicts an idle session, or one that is smaller than the new one. It scans all sessions, but runs only when the
     * cache is full.
     */
    private boolean evict(int newSize, long nowMs) {
        if (sessions.isEmpty()) {
            return false;
        }
        FetchSession oldest = oldest();
        if (nowMs - oldest.lastUsedMs() > EVICTION_MS) {
            return remove(oldest.id());
        }
        FetchSession smallest = sessions.values().stream()
                .min(Comparator.comparingInt(FetchSession::size))
                .orElseThrow();
        return smallest.size() < newSize && remove(smallest.id());
    }

    private synchronized @Nullable FetchSession find(int id) {
        return sessions.get(id);
    }

    private synchronized boolean remove(int id) {
        Long bytes = chargedBytes.remove(id);
        if (bytes != null) {
            memory.add(-bytes);
        }
        return sessions.remove(id) != null;
    }
}
