// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.LogPosition;

/** An action that a {@link Controller} asks its host to perform. */
public sealed interface ControllerEffect {

    /**
     * Append one entry to the metadata log. There is never a second one before the first came back as
     * {@link ControllerEvent.Committed} or {@link ControllerEvent.AppendFailed}.
     */
    record Append(byte[] entry) implements ControllerEffect {}

    /**
     * Answer a request.
     *
     * @param version of the image that includes the reply's changes; a node with an older image must wait
     */
    record Reply(long requestId, ControllerReply reply, long version) implements ControllerEffect {}

    /**
     * Publish this image to the rest of the node.
     *
     * @param position the last log entry that the image includes
     */
    record Publish(LogPosition position, ClusterImage image) implements ControllerEffect {}

    /** Give up leading the log, if it still leads: an append failed, and only another election can settle its outcome. */
    record Resign(String reason) implements ControllerEffect {}

    /** Stop this node, because the metadata log is inconsistent or unreadable. This is the last effect. */
    record Fail(String reason) implements ControllerEffect {}
}
