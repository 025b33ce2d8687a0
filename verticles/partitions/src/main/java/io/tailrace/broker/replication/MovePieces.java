// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.tailrace.cluster.bus.FollowerTurn;
import io.tailrace.cluster.bus.PartitionKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Copies the replicas that move here from one leader in small pieces, between the fetches of new records.
 *
 * <p>One fetch carries all partitions of a pair of nodes, and producers wait until its response is synced. So the position
 * of a moving replica waits here until a piece is due: a fetch with a small limit. After a piece, the other partitions
 * have the connection for as long as the piece took.
 *
 * <p>A replica that has reached the leader's high watermark never waits, because acknowledgements already depend on it.
 */
final class MovePieces {

    /** A position waits at most this long before the rate is checked again, since the rate can change. */
    private static final long RECHECK_MS = 200;

    /** Limits the pause after a piece, whose duration may include a wait at the leader. */
    private static final long MAX_PAUSE_MS = 100;

    private final CopyPace pace;
    private final FetchOrder order = new FetchOrder();
    private final Map<PartitionKey, FollowerTurn.Position> waiting = new LinkedHashMap<>();

    /** The high watermark in the leader's last response, for each moving replica. */
    private final Map<PartitionKey, Long> highWatermarks = new HashMap<>();

    private boolean isUnderWay;
    private long beganAtMs;
    private long pauseEndMs;

    /** The size of the last response without a piece. */
    private int otherBytes;

    MovePieces(CopyPace pace) {
        this.pace = pace;
    }

    /** Accepts the shards' current positions, and returns those of the next fetch. */
    List<FollowerTurn.Position> select(List<FollowerTurn.Position> positions, long nowMs) {
        List<FollowerTurn.Position> others = new ArrayList<>(positions.size());
        for (FollowerTurn.Position position : positions) {
            if (isBehind(position)) {
                waiting.put(position.partition(), position);
            } else {
                waiting.remove(position.partition());
                others.add(position);
            }
        }
        if (isUnderWay && !others.isEmpty()) {
            pauseEndMs = nowMs + Math.clamp(nowMs - beganAtMs, 1, MAX_PAUSE_MS);
        }
        isUnderWay = dueAtMs(nowMs) <= nowMs;
        if (!isUnderWay) {
            return others;
        }
        beganAtMs = nowMs;
        List<FollowerTurn.Position> all = new ArrayList<>(order.of(List.copyOf(waiting.values())));
        waiting.clear();
        all.addAll(others);
        return all;
    }

    private boolean isBehind(FollowerTurn.Position position) {
        return pace.isMoving(position.partition())
                && position.position().fetchOffset()
                        < highWatermarks.getOrDefault(position.partition(), Long.MAX_VALUE);
    }

    /** Returns true if the last selection begins with moving replicas. The leader fills a response from the front. */
    boolean isUnderWay() {
        return isUnderWay;
    }

    /**
     * Returns the size limit of a piece. It grows with the other traffic, so that busy producers cannot starve a move.
     */
    int maxBytes() {
        return (int) Math.min(ReplicaServerVerticle.MAX_BYTES, Math.max(pace.pieceBytes(), otherBytes));
    }

    /** Returns the time of the next selection, or {@code Long.MAX_VALUE} if no position waits. */
    long dueAtMs(long nowMs) {
        if (waiting.isEmpty()) {
            return Long.MAX_VALUE;
        }
        // A clock that was set back must not lengthen the pause.
        pauseEndMs = Math.min(pauseEndMs, nowMs + MAX_PAUSE_MS);
        return Math.min(Math.max(pauseEndMs, pace.nextMoveAtMs(nowMs)), nowMs + RECHECK_MS);
    }

    /** Records the leader's response to the last fetch. */
    void answered(List<FollowerTurn.Answer> answers) {
        if (isUnderWay) {
            order.answered(answers);
            highWatermarks.keySet().removeIf(it -> !pace.isMoving(it));
        } else {
            otherBytes =
                    answers.stream().mapToInt(it -> it.records().remaining()).sum();
        }
        for (FollowerTurn.Answer it : answers) {
            if (it.answer() != null && it.answer().highWatermark() >= 0 && pace.isMoving(it.partition())) {
                highWatermarks.put(it.partition(), it.answer().highWatermark());
            }
        }
    }

    /** Drops the waiting positions, because the shards will return all positions again. */
    void forget() {
        waiting.clear();
    }
}
