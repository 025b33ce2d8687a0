// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import io.tailrace.cluster.machine.RunningClock;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Chooses the nodes to ping, and tracks those that do not respond.
 *
 * <p>Each round renews the lease, so it pings enough voters for a majority. While all is well, it pings no more than
 * those, and the voters take turns. Each then misses at most every second round, which its grant outlasts. Otherwise
 * every round pings all voters.
 *
 * <p>Other pings only test a link, in every fourth round. A healthy cluster sends none. A link is tested until the other
 * node responds:
 *
 * <ul>
 *   <li>after a request to that node has failed, or that node has missed a response from this one;
 *   <li>by a voter that gets no pings from that node.
 * </ul>
 *
 * <p>A fenced node gets no ping until it sends its own. So a fenced voter tests all its links.
 *
 * <p>All times come from a {@link RunningClock}.
 */
public final class PingSchedule {

    private static final int SLOW_ROUNDS = 4;

    /** A ping or a response is overdue after this time. */
    private static final long OVERDUE_MS = SLOW_ROUNDS * Ping.INTERVAL_MS;

    /** The link to one process. */
    private static final class Link {
        long brokerEpoch = -1;
        long heardMs = LeaseHolder.NEVER;
        boolean hasWorked;
        boolean isDoubted;
        boolean isWaiting;
        long waitingSinceMs;

        long waitedMs(long nowMs) {
            return isWaiting ? nowMs - waitingSinceMs : 0;
        }
    }

    private final int nodeId;
    private final long timeoutMs;
    private final Map<Integer, Link> links = new TreeMap<>();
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
     */
    public List<Integer> nextRound(ClusterImage image, List<Integer> voters, boolean isGrantedByAll, long nowMs) {
        boolean isSlowRound = round++ % SLOW_ROUNDS == 0;
        skipped = isGrantedByAll && !waitsForAny(voters) ? spareVoters(voters) : List.of();
        Collection<Integer> nodes = voters;
        if (isSlowRound) {
            nodes = new TreeSet<>(image.brokers().keySet());
            nodes.addAll(voters);
            links.keySet().retainAll(nodes);
        }
        BrokerImage self = image.brokers().get(nodeId);
        boolean isFenced = self != null && self.fenced();
        List<Integer> targets = new ArrayList<>();
        for (int node : nodes) {
            if (node == nodeId || skipped.contains(node)) {
                continue;
            }
            BrokerImage broker = image.brokers().get(node);
            Link link = link(node, broker == null ? -1 : broker.epoch());
            boolean isHeard = nowMs - link.heardMs < timeoutMs;
            boolean isDue = voters.contains(node)
                    ? isSlowRound || isHeard || link.waitedMs(nowMs) < timeoutMs
                    : link.isWaiting
                            || link.isDoubted
                            || (voters.contains(nodeId) && (isFenced || nowMs - link.heardMs >= OVERDUE_MS));
            if (broker != null && broker.fenced() && !isHeard) {
                link.isWaiting = false;
            } else if (isDue) {
                link.waitingSinceMs = nowMs - link.waitedMs(nowMs);
                link.isWaiting = true;
                targets.add(node);
            }
        }
        return targets;
    }

    /** Returns the link to a node. A later process gets a new one. */
    private Link link(int node, long brokerEpoch) {
        Link link = links.get(node);
        if (link == null || link.brokerEpoch < brokerEpoch) {
            link = new Link();
            link.brokerEpoch = brokerEpoch;
            links.put(node, link);
        }
        return link;
    }

    private boolean waitsForAny(List<Integer> nodes) {
        for (int node : nodes) {
            Link link = links.get(node);
            if (link != null && link.isWaiting) {
                return true;
            }
        }
        return false;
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

    /** Records a ping from another node. */
    public void heard(Ping ping, long nowMs) {
        link(ping.nodeId(), ping.brokerEpoch()).heardMs = nowMs;
    }

    /** Records a response. However late it is, it proves the link. */
    public void answered(int node) {
        Link link = link(node, -1);
        link.hasWorked = true;
        link.isDoubted = false;
        link.isWaiting = false;
    }

    /** Begins to test the link to a node. */
    public void doubt(int node) {
        link(node, -1).isDoubted = true;
    }

    /** Returns the nodes whose response is overdue, in ascending order. */
    public List<Integer> overdue(long nowMs) {
        return nodes(link -> link.waitedMs(nowMs) >= OVERDUE_MS);
    }

    /**
     * Returns the nodes that should be running but do not respond, in ascending order. The first response may take twice
     * as long, because it needs new connections and cold code.
     */
    public List<Integer> unreachable(long nowMs) {
        return nodes(link -> link.waitedMs(nowMs) >= (link.hasWorked ? timeoutMs : 2 * timeoutMs));
    }

    private List<Integer> nodes(Predicate<Link> condition) {
        List<Integer> nodes = new ArrayList<>(0);
        for (Map.Entry<Integer, Link> it : links.entrySet()) {
            if (condition.test(it.getValue())) {
                nodes.add(it.getKey());
            }
        }
        return nodes;
    }
}
