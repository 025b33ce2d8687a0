// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.LogPosition;

/** An action that a {@link Controller} asks its host to perform. */
public sealed interface ControllerEffect {

    /**
     * Append one entry to the metadata log. A term never has a second one before the first came back as
     * {@link ControllerEvent.Committed} or {@link ControllerEvent.AppendFailed}.
     */
    record Append(long term, byte[] entry) implements ControllerEffect {}

    /**
     * Answer a request.
     *
     * @param version the version of the metadata image that includes the request's changes. The node that forwarded the
     *     request must apply this version before it responds to its client
     */
    record Reply(long requestId, ControllerReply reply, long version) implements ControllerEffect {}

    /**
     * Publish this image to the rest of the node.
     *
     * @param position the last log entry that the image includes
     */
    record Publish(LogPosition position, ClusterImage image) implements ControllerEffect {}

    /**
     * Give up the leadership of the metadata log, if this node still has it. An append has failed, and only a new
     * election can determine whether its entry was committed.
     */
    record Resign(String reason) implements ControllerEffect {}

    /** Stop this node, because the metadata log is inconsistent or unreadable. This is the last effect. */
    record Fail(String reason) implements ControllerEffect {}
}
