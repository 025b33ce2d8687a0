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
 * Schedules the fetches of replicas that a reassignment moves to this node, so that they do not delay the replication
 * of new records.
 *
 * <p>One fetch carries all partitions that this node replicates from a leader, and producers wait until its response is
 * synced. So a moving replica is left out of most fetches. It is included only in a <em>piece</em>: a fetch with a
 * small size limit. After a piece, the other partitions have the connection to themselves for as long as the piece
 * took.
 *
 * <p>Pieces grow until they copy at least twice as fast as producers write to the moving partitions. On a busy node
 * each fetch takes long, so pieces of a fixed size might never catch up.
 *
 * <p>A moving replica that has reached the leader's high watermark is included in every fetch, because acknowledgements
 * already wait for it.
 */
final class MovePieces {

    /**
     * A moving replica that is held back by the rate limit is checked again after at most this time, because the limit
     * can be changed at run time.
     */
    private static final long RECHECK_MS = 200;

    /**
     * The maximum pause between two fetches of moving replicas. The pause normally equals the duration of the last such
     * fetch, but that may include a long wait for records at the leader.
     */
    private static final long MAX_PAUSE_MS = 100;

    /**
     * The last fetch offset of a replica that is moving to this node, and the leader's high watermark in the response
     * to that fetch.
     */
    private record Progress(long fetchOffset, long highWatermark) {}

    private final ReplicaCopyThrottle pace;
    private final FetchOrder order = new FetchOrder();
    private final Map<PartitionKey, FollowerTurn.Position> waiting = new LinkedHashMap<>();

    private final Map<PartitionKey, Progress> progress = new HashMap<>();

    private boolean isUnderWay;
    private long beganAtMs;
    private long pauseEndMs;

    /** The size of the last response to a fetch that left out the replicas that are moving to this node. */
    private int otherBytes;

    /**
     * The size limit that fetches of moving replicas need in order to copy faster than producers write to those
     * partitions.
     */
    private long catchUpBytes;

    MovePieces(ReplicaCopyThrottle pace) {
        this.pace = pace;
    }

    /**
     * Takes the fetch positions that the shards offer, and returns those to send in the next fetch. Replicas that are
     * moving to this node are held back until their next fetch is due.
     */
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
     * Returns true if the fetch that {@link #select} last chose includes replicas that are moving to this node. They
     * must stay first in the request, because the leader fills its size-limited response in request order.
     */
    boolean isUnderWay() {
        return isUnderWay;
    }

    /**
     * Returns the size limit for a fetch that includes moving replicas. It is at least the size of the last ordinary
     * response, so that busy producers cannot starve a reassignment.
     */
    int maxBytes() {
        return (int) Math.min(
                ReplicaServerVerticle.MAX_BYTES,
                Math.max(Math.max(pace.pieceBytes(beganAtMs), catchUpBytes), otherBytes));
    }

    /**
     * Returns the time at which the replicas that are moving to this node should next be fetched, or
     * {@code Long.MAX_VALUE} if none is waiting.
     */
    long dueAtMs(long nowMs) {
        if (waiting.isEmpty()) {
            return Long.MAX_VALUE;
        }
        // If the system clock was set back, the pause before the next fetch of moving replicas must not get longer.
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
            otherBytes = 0;
            for (FollowerTurn.Answer it : answers) {
                otherBytes += it.records().remaining();
            }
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
     * Adjusts the size limit for fetches of moving replicas. It doubles if the last such fetch copied fewer than twice
     * the offsets that producers wrote meanwhile, and otherwise shrinks slowly.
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
        catchUpBytes = copied < 2 * produced ? 2L * maxBytes() : catchUpBytes * 7 / 8;
    }

    /**
     * Drops the held-back fetch positions of moving replicas. Called when the fetch session ends, because the shards
     * then offer all positions again.
     */
    void forget() {
        waiting.clear();
    }
}
