// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.broker.time.Backoff;
import io.tailrace.broker.time.Deadline;
import io.tailrace.broker.time.Retry;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.cluster.metadata.QuorumView;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the members of the metadata log. It retries while the leader is not ready or another change is under way. It ends at
 * its timeout, whatever the log does.
 *
 * <p>On the context of the controller.
 */
record QuorumChange(int nodeId, MetadataLog log) {

    private static final Logger LOG = LoggerFactory.getLogger(QuorumChange.class);
    private static final Backoff BACKOFF = Backoff.fixed(200);

    /** The request is another node's to answer. */
    static final class ElsewhereException extends RuntimeException {

        private static final long serialVersionUID = 1;

        ElsewhereException(String message) {
            super(message);
        }
    }

    /** What is tried. */
    interface Attempt<T> {
        /**
         * @param quorum as it is now, with this node as its leader
         * @param again whether it was tried before, and may have been done
         */
        Future<T> in(QuorumView quorum, boolean again);
    }

    /**
     * What came of the first attempt that succeeded.
     *
     * @param what is changed, for the log of this node
     * @param patienceMs how long it is tried
     * @return fails with {@link ElsewhereException}, and at once, if another node leads the log or came to lead it
     */
    <T> Future<T> make(Vertx vertx, String what, long patienceMs, Attempt<T> attempt) {
        Deadline deadline = Deadline.after(patienceMs);
        return Retry.until(
                vertx,
                deadline,
                BACKOFF,
                outcome -> outcome.failed() && !(outcome.cause() instanceof ElsewhereException),
                retries -> attempt(what, deadline, attempt, retries > 0));
    }

    private <T> Future<T> attempt(String what, Deadline deadline, Attempt<T> attempt, boolean again) {
        QuorumView quorum = log.describe();
        if (quorum.leaderId() != nodeId) {
            return Future.failedFuture(new ElsewhereException("This node does not lead the metadata log."));
        }
        return attempt.in(quorum, again)
                .timeout(deadline.remainingMs(), TimeUnit.MILLISECONDS)
                .onFailure(failure -> LOG.info("{} cannot be changed yet: {}", what, failure.getMessage()));
    }

    /** A stage of the log's, on the context of the controller. */
    static <T> Future<T> of(Vertx vertx, CompletionStage<T> stage) {
        return Future.fromCompletionStage(stage, vertx.getOrCreateContext());
    }

    /** What this node cannot do to itself while it leads: it hands over, and then it is another's to do. */
    <T> Future<T> handOver(Vertx vertx) {
        return of(vertx, log.resign())
                .otherwiseEmpty()
                .compose(any -> Future.failedFuture(
                        new ElsewhereException("Node " + nodeId + " was the controller; another one has to do it.")));
    }
}
