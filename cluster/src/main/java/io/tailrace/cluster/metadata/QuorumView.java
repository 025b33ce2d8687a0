// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import java.util.stream.Stream;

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

    /** Returns the voters and the observers. */
    public Stream<Member> members() {
        return Stream.concat(voters.stream(), observers.stream());
    }

    public List<Integer> voterIds() {
        return voters.stream().map(Member::nodeId).toList();
    }

    /**
     * A node that replicates the metadata log.
     *
     * @param directoryId the id of the data directory that holds its copy
     * @param endIndex the exclusive end of the entries that the node is known to have committed; -1 if unknown
     * @param silentMs the time since the leader last heard from the node; -1 if unknown
     */
    public record Member(int nodeId, String directoryId, long endIndex, long silentMs) {}
}
