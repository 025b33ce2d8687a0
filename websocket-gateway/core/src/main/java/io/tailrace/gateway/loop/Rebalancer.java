// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

import io.tailrace.gateway.session.MoveRequest;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides how many clients a node asks to move, so that all nodes have about as many connections. It does no I/O.
 *
 * <p>A client moves only to a node with clearly fewer connections, so clients never go round in circles. But clients may
 * be unable to reach that node, because a load balancer is sticky or omits it. So the requests double only while clients
 * do move, and otherwise pause for ever longer.
 */
final class Rebalancer {

    static final long ROUND_MS = 5_000;

    /** Differences up to this many connections, or up to a tenth, are left as they are. */
    static final int TOLERANCE = 8;

    private static final int MIN_BATCH = 8;
    private static final int MAX_BATCH_PERCENT = 3;
    private static final long BALANCED_PAUSE_MS = 30_000;
    private static final long MAX_PAUSE_MS = 3_600_000;

    private long dueMs = Long.MIN_VALUE;
    private long pauseMs = ROUND_MS;
    private long batch = MIN_BATCH;
    private int roundsWithoutMove;

    record Round(int clients, MoveRequest request) {}

    /** Ends a pause, because a node has started or stopped. */
    void reset() {
        dueMs = Long.MIN_VALUE;
        pauseMs = ROUND_MS;
        roundsWithoutMove = 0;
    }

    boolean isDue(long nowMs) {
        return nowMs >= dueMs;
    }

    /** @param moved the number of clients that have moved away since the last call */
    Optional<Round> next(long connections, List<NodeLoad> peers, int moved, long nowMs) {
        List<NodeLoad> serving = peers.stream()
                .filter(it -> it.state() == NodeLoad.State.SERVING)
                .toList();
        long below = connections - Math.max(TOLERANCE, connections / 10);
        long mean =
                (connections + serving.stream().mapToLong(NodeLoad::connections).sum()) / (serving.size() + 1);
        Set<Integer> targets = serving.stream()
                .filter(it -> it.connections() < below)
                .map(NodeLoad::node)
                .collect(Collectors.toSet());
        if (moved > 0) {
            reset();
        }
        if (targets.isEmpty() || connections <= mean) {
            // A node that has just registered does not serve yet.
            dueMs = nowMs + (serving.size() < peers.size() ? ROUND_MS : BALANCED_PAUSE_MS);
            return Optional.empty();
        }
        batch = moved > 0 ? Math.max(MIN_BATCH, Math.min(2 * batch, connections * MAX_BATCH_PERCENT / 100)) : MIN_BATCH;
        // The more nodes a load balancer has, the more attempts miss the right one by chance.
        if (++roundsWithoutMove > peers.size() + 3) {
            pauseMs = Math.min(MAX_PAUSE_MS, 2 * pauseMs);
        }
        dueMs = nowMs + pauseMs;
        MoveRequest request = new MoveRequest(MoveRequest.Reason.REBALANCE, ROUND_MS, OptionalLong.of(below), targets);
        return Optional.of(new Round((int) Math.min(batch, connections - mean), request));
    }
}
