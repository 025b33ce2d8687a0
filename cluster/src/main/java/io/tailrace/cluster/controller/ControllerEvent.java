// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.LogPosition;
import java.util.Set;

/** What happens to a {@link Controller}. */
public sealed interface ControllerEvent {

    /**
     * A request has arrived.
     *
     * @param requestId the host's; comes back in the reply
     * @param seed drawn at random by the host: topic ids are made of it
     */
    record Submitted(long requestId, ControllerRequest request, TopicIds.Seed seed) implements ControllerEvent {}

    /**
     * The metadata log has another leader.
     *
     * @param leaderId its node id, or -1 if none is known. When it is this node, every entry of earlier terms has been committed here before
     */
    record LeadershipChanged(long term, int leaderId) implements ControllerEvent {}

    /** These nodes vote in the metadata log; comes before a node asks to stop. */
    record VotersKnown(Set<Integer> voters) implements ControllerEvent {}

    /** Time has passed; sent every few hundred milliseconds. */
    record Ticked() implements ControllerEvent {}

    /** Membership has lost sight of a node. A hint: it shortens the node's time to show itself, and decides nothing. */
    record Suspected(int nodeId) implements ControllerEvent {}

    /**
     * A node's machine refuses connections to the node's cluster ports: its process has ended, or a firewall blocks them.
     * Repeated while that lasts.
     */
    record Ended(int nodeId) implements ControllerEvent {}

    /** An entry is committed, on whichever node it was written; in log order, each once. */
    record Committed(LogPosition position, byte[] entry) implements ControllerEvent {}

    /** The log begins with this snapshot, of {@code ImageSnapshot}'s bytes; all before is forgotten. */
    record Restored(LogPosition position, byte[] snapshot) implements ControllerEvent {}

    /** A {@link ControllerEffect.Append} failed, or its outcome is unknown. */
    record AppendFailed(String reason) implements ControllerEvent {}
}
