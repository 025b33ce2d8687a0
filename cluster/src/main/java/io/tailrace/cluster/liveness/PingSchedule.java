// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import io.tailrace.cluster.machine.RunningClock;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/**
 * Chooses the nodes to ping, and tracks those that do not respond.
 *
 * <p>Each round renews the lease, so it pings enough voters for a majority. While all is well, it pings no more than
 * those, and the voters take turns. Each then misses at most every second round, which its grant outlasts. Otherwise
 * every round pings all voters.
 *
 * <p>Other nodes get a ping in every fourth round, which only tests the link, and so do voters that have stopped
 * responding. A fenced node gets none until it sends its own.
 *
 * <p>All times come from a {@link RunningClock}.
 */
public final class PingSchedule {

    private static final int SLOW_ROUNDS = 4;

    private record Unanswered(long brokerEpoch, long sinceMs) {}

    /** A node to ping, and the value of {@link Ping#followsSkip} for it. */
    public record Target(int nodeId, boolean followsSkip) {}

    private final int nodeId;
    private final long timeoutMs;
    private final Map<Integer, Unanswered> unanswered = new TreeMap<>();
    private long round;

    /** The voters that the last round has left out. */
    private List<Integer> skipped = List.of();

    /** @param timeoutMs a node is unreachable if it has not responded for this long */
    public PingSchedule(int nodeId, long timeoutMs) {
        this.nodeId = nodeId;
        this.timeoutMs = timeoutMs;
    }

    /**
     * Begins a round, and returns the other nodes to ping in it.
     *
     * @param isGrantedByAll true if this node holds its lease from every voter
     * @param isHeard tests whether a node has recently sent a ping to this one
     */
    public List<Target> nextRound(
            ClusterImage image, List<Integer> voters, boolean isGrantedByAll, IntPredicate isHeard, long nowMs) {
        boolean isSlowRound = round++ % SLOW_ROUNDS == 0;
        Set<Integer> nodes = new TreeSet<>(image.brokers().keySet());
        nodes.addAll(voters);
        nodes.remove(nodeId);
        unanswered.keySet().retainAll(nodes);
        List<Integer> skippedBefore = skipped;
        skipped = isGrantedByAll && unanswered.isEmpty() ? spareVoters(voters) : List.of();
        nodes.removeAll(skipped);
        List<Target> targets = new ArrayList<>();
        for (int node : nodes) {
            BrokerImage broker = image.brokers().get(node);
            long epoch = broker == null ? -1 : broker.epoch();
            boolean isRunning = isHeard.test(node);
            if (broker != null && broker.fenced() && !isRunning) {
                unanswered.remove(node);
            } else if (isSlowRound || (voters.contains(node) && (isRunning || !unanswered.containsKey(node)))) {
                unanswered.merge(
                        node, new Unanswered(epoch, nowMs), (old, now) -> old.brokerEpoch == epoch ? old : now);
                targets.add(new Target(node, skippedBefore.contains(node)));
            }
        }
        return targets;
    }

    /** Returns the voters that this round may skip and still reach a majority. No voter is skipped twice in a row. */
    private List<Integer> spareVoters(List<Integer> voters) {
        List<Integer> spare = new ArrayList<>();
        for (int voter : voters) {
            if (spare.size() < (voters.size() - 1) / 2 && voter != nodeId && !skipped.contains(voter)) {
                spare.add(voter);
            }
        }
        return spare;
    }

    public void answered(int node) {
        unanswered.remove(node);
    }

    /** Returns the nodes that should be running but do not respond, in ascending order. */
    public List<Integer> unreachable(long nowMs) {
        List<Integer> nodes = new ArrayList<>(0);
        unanswered.forEach((node, it) -> {
            if (nowMs - it.sinceMs >= timeoutMs) {
                nodes.add(node);
            }
        });
        return nodes;
    }
}
