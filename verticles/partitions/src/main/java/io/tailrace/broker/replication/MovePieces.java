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
 * <p>One fetch carries all partitions of a pair of nodes, and producers wait until its response is synced. So a moving
 * replica is left out of most fetches, and is included only in a "piece": a fetch with a small size limit. After a
 * piece, the other partitions have the connection for as long as the piece took.
 *
 * <p>Pieces grow until they copy at least twice as fast as producers write to the moving partitions. On a busy node a
 * fetch takes long, so pieces of a fixed size would never catch up.
 *
 * <p>A replica that has reached the leader's high watermark never waits, because acknowledgements already depend on it.
 */
final class MovePieces {

    /** A position waits at most this long before the rate is checked again, since the rate can change. */
    private static final long RECHECK_MS = 200;

    /** Limits the pause after a piece, whose duration may include a wait at the leader. */
    private static final long MAX_PAUSE_MS = 100;

    /** A moving replica's fetch offset, and the high watermark in the response to it. */
    private record Progress(long fetchOffset, long highWatermark) {}

    private final CopyPace pace;
    private final FetchOrder order = new FetchOrder();
    private final Map<PartitionKey, FollowerTurn.Position> waiting = new LinkedHashMap<>();

    private final Map<PartitionKey, Progress> progress = new HashMap<>();

    private boolean isUnderWay;
    private long beganAtMs;
    private long pauseEndMs;

    /** The size of the last response that carried no moving replicas. */
    private int otherBytes;

    /** The piece size that is needed to copy faster than the producers write. */
    private long gainingBytes;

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
        Progress last = progress.get(position.partition());
        return pace.isMoving(position.partition())
                && (last == null || position.position().fetchOffset() < last.highWatermark);
    }

    /**
     * Returns true if the last {@link #select} chose a piece, whose moving replicas must stay first in the fetch. The
     * leader fills a response from the front.
     */
    boolean isUnderWay() {
        return isUnderWay;
    }

    /**
     * Returns the size limit of a piece. It grows with the other traffic, so that busy producers cannot starve a move.
     */
    int maxBytes() {
        return (int) Math.min(
                ReplicaServerVerticle.MAX_BYTES, Math.max(Math.max(pace.pieceBytes(), gainingBytes), otherBytes));
    }

    /** Returns the time at which the next piece is due, or {@code Long.MAX_VALUE} if no moving replica waits. */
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
            progress.keySet().removeIf(it -> !pace.isMoving(it));
            resize(answers);
        } else {
            otherBytes =
                    answers.stream().mapToInt(it -> it.records().remaining()).sum();
        }
        for (FollowerTurn.Answer it : answers) {
            if (it.answer() != null && it.answer().highWatermark() >= 0 && pace.isMoving(it.partition())) {
                progress.put(
                        it.partition(),
                        new Progress(it.position().fetchOffset(), it.answer().highWatermark()));
            }
        }
    }

    /**
     * Adjusts the piece size, by comparing the offsets that the previous piece copied with those that producers have
     * written since.
     */
    private void resize(List<FollowerTurn.Answer> answers) {
        long copied = 0;
        long produced = 0;
        for (FollowerTurn.Answer it : answers) {
            Progress last = progress.get(it.partition());
            if (last != null && it.answer() != null && it.answer().highWatermark() >= 0) {
                copied += it.position().fetchOffset() - last.fetchOffset;
                produced += it.answer().highWatermark() - last.highWatermark;
            }
        }
        gainingBytes = copied < 2 * produced ? 2L * maxBytes() : gainingBytes * 7 / 8;
    }

    /** Drops the waiting positions, because the shards will return all positions again. */
    void forget() {
        waiting.clear();
    }
}
