// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;

/**
 * One node's view of the metadata quorum. Only the leader knows the progress of the others.
 *
 * @param leaderId -1 if unknown
 * @param term grows with every election
 * @param endIndex the exclusive end of the committed entries, as far as this node knows
 */
public record QuorumView(int leaderId, long term, long endIndex, List<Member> voters, List<Member> observers) {

    public QuorumView {
        voters = List.copyOf(voters);
        observers = List.copyOf(observers);
    }

    /**
     * One node with a copy of the log.
     *
     * @param directoryId of the folder that has it
     * @param endIndex exclusive end of what the node is known to have committed; -1 if unknown
     * @param silentMs how long ago the leader last heard of it; -1 if unknown
     */
    public record Member(int nodeId, String directoryId, long endIndex, long silentMs) {}
}
