// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The nodes that must all be present, and without data, before a cluster begins. A majority is not enough: two empty nodes of
 * three may have lost their disks while the third, which has the cluster, is late.
 *
 * <p>A list of addresses names the founders itself. A DNS name stands only for the nodes that run now, so there the founders
 * are the nodes with the ids up to {@code cluster.begin.nodes}.
 *
 * @param addresses the configured addresses that must respond
 * @param minNodes how many founders must be present
 * @param maxId the highest node id of a founder
 */
record Founders(List<PeerAddress> addresses, int minNodes, int maxId) {

    /** The founders of a cluster that has begun, and must never begin again. */
    static final Founders NONE = new Founders(List.of(), Integer.MAX_VALUE, -1);

    /**
     * @param listed {@code controller.quorum.bootstrap.servers}; it may lack {@code self}, or have it under another name
     * @param beginNodes {@code cluster.begin.nodes}; 0 for all that are listed, -1 for none
     */
    static Founders of(List<PeerAddress> listed, PeerAddress self, int beginNodes) {
        if (beginNodes < 0) {
            return NONE;
        }
        Set<PeerAddress> withSelf = new HashSet<>(listed);
        withSelf.add(self);
        if (beginNodes == 0) {
            // The minimum keeps a node from beginning alone while a name stands only for itself.
            return new Founders(listed, withSelf.size() / 2 + 1, Integer.MAX_VALUE);
        }
        boolean isOneName = listed.size() == 1 && !listed.contains(self);
        return isOneName || withSelf.size() < beginNodes
                ? new Founders(List.of(), beginNodes, beginNodes)
                : new Founders(listed.stream().limit(beginNodes).toList(), beginNodes, Integer.MAX_VALUE);
    }

    /**
     * Returns the rule for a node that was just restored from a backup: any majority begins. An operator has emptied and
     * restored these nodes, and a node that was not restored must not be needed, as it would begin an empty cluster.
     */
    Founders anyMajority() {
        if (equals(NONE)) {
            return this; // the size of a majority is unknown
        }
        return new Founders(List.of(), Math.max(addresses.size(), minNodes) / 2 + 1, Integer.MAX_VALUE);
    }

    /** Returns the number of founders if their ids name them, and otherwise 0. */
    int countById() {
        return maxId == minNodes ? maxId : 0;
    }

    /**
     * Returns at least {@code count} founders, if their ids name them. A node reads its configuration only when it starts, so one
     * that started later may know of nodes that were added since.
     */
    Founders atLeast(int count) {
        return countById() > 0 && count > maxId ? new Founders(List.of(), count, count) : this;
    }

    boolean includes(int nodeId) {
        return nodeId <= maxId;
    }

    /**
     * Returns which founders are missing, for the log; empty if all are present.
     *
     * @param present the ids of the founders that responded, and of this node
     * @param silent the configured addresses that did not respond
     */
    Optional<String> missing(Set<Integer> present, Collection<PeerAddress> silent) {
        List<PeerAddress> awaited = addresses.stream().filter(silent::contains).toList();
        if (!awaited.isEmpty()) {
            return Optional.of("no response from " + awaited);
        }
        if (present.size() >= minNodes) {
            return Optional.empty();
        }
        if (maxId == Integer.MAX_VALUE) {
            return Optional.of("only " + present.size() + " of " + minNodes + " nodes are there");
        }
        int firstId = present.contains(0) ? 0 : 1;
        return Optional.of("no response from nodes "
                + IntStream.range(firstId, firstId + minNodes)
                        .filter(id -> !present.contains(id))
                        .boxed()
                        .toList());
    }
}
