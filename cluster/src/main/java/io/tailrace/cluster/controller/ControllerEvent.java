// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.liveness.VoterReports;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.LogPosition;
import java.util.Map;
import java.util.Set;

/** An input event of a {@link Controller}. */
public sealed interface ControllerEvent {

    /**
     * A request has arrived.
     *
     * @param requestId chosen by the host, and returned in the reply
     * @param seed random bits from the host, from which topic ids are derived
     */
    record Submitted(long requestId, ControllerRequest request, TopicIds.Seed seed) implements ControllerEvent {}

    /**
     * The metadata log has another leader.
     *
     * @param leaderId its node id, or -1 if none is known. When it is this node, every entry of earlier terms has been committed here before
     */
    record LeadershipChanged(long term, int leaderId) implements ControllerEvent {}

    /**
     * Reports the current voters of the metadata quorum. The host sends this before it submits a node's request to shut
     * down, so that the controller can tell whether the quorum needs that node. It also precedes each tick.
     */
    record VotersKnown(Set<Integer> voters) implements ControllerEvent {}

    /** Time has passed; sent every few hundred milliseconds. */
    record Ticked() implements ControllerEvent {}

    /** Reports the longest recent pause of each node that has caused a false alarm. Its session is longer by that time. */
    record PausesKnown(Map<Integer, Long> pausesMs) implements ControllerEvent {}

    /** A majority of the voters reports that a node's lease has ended. Repeated while that lasts. */
    record Missed(VoterReports.Missing report) implements ControllerEvent {}

    /**
     * A node's host refuses connections to the node's cluster ports: its process has ended, or a firewall blocks them.
     * Repeated while that lasts.
     */
    record Ended(int nodeId) implements ControllerEvent {}

    /**
     * An entry of the metadata log is committed, whichever node wrote it. Each entry is reported once, in log order.
     */
    record Committed(LogPosition position, byte[] entry) implements ControllerEvent {}

    /** The log starts with this {@code ImageSnapshot}, which replaces all earlier state. */
    record Restored(LogPosition position, byte[] snapshot) implements ControllerEvent {}

    /** A {@link ControllerEffect.Append} failed, or its outcome is unknown. */
    record AppendFailed(long term, String reason) implements ControllerEvent {}
}
