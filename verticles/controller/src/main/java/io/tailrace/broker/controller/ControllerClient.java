// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.QuorumView;
import io.vertx.core.Future;

/** Sends requests to the controller, on this node or another. Safe from any thread. */
public interface ControllerClient {

    /**
     * Sends a request to the controller.
     *
     * <p>The reply comes when this node has applied the change. So a caller that creates a topic finds it in the
     * {@code MetadataView} afterwards.
     *
     * @param timeoutMs the maximum wait; at least 1
     * @return the reply that {@link ControllerRequest} names for the request, or {@link ControllerReply.Refused}: with
     *     REQUEST_TIMED_OUT when time ran out, in which case the change may still happen. Fails only by a bug.
     *     Completes on the caller's context, if it has one.
     */
    Future<ControllerReply> submit(ControllerRequest request, long timeoutMs);

    /** Returns the voters and observers of the metadata log, as its leader sees them. Fails on a timeout. */
    default Future<QuorumView> describeQuorum(long timeoutMs) {
        return Future.failedFuture("the controller cannot be asked for its quorum");
    }

    /**
     * Promotes an observer of the metadata log to a voter, or demotes a voter. The reply is
     * {@link ControllerReply.Done}; errors are as for {@link #submit}.
     *
     * @param directoryId the id of the node's directory that holds the log
     */
    default Future<ControllerReply> setVote(int nodeId, String directoryId, boolean votes, long timeoutMs) {
        return Future.failedFuture("the controller cannot be asked for its quorum");
    }
}
