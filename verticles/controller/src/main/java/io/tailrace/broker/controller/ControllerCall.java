// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.QuorumView;

/** The event bus messages to and from the controller. */
sealed interface ControllerCall {

    /** The name of the event bus codec for these messages. */
    String CODEC = "tailrace.controller";

    record Ask(ControllerRequest request) implements ControllerCall {}

    /** @param version the version of the image that includes the reply's changes */
    record Answer(ControllerReply reply, long version) implements ControllerCall {}

    /** Asks a node for its view of the voters and observers of the metadata log. */
    record AskQuorum() implements ControllerCall {}

    record Quorum(QuorumView view) implements ControllerCall {}

    /**
     * Gives a node a vote in the metadata log, or removes it. The response is an {@link Answer}.
     *
     * @param directoryId the id of the node's directory that holds the log
     * @param repeated true if an earlier attempt may already have succeeded
     */
    record AskVote(int nodeId, String directoryId, boolean votes, boolean repeated) implements ControllerCall {}
}
