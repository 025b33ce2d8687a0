// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.share;

import io.tailrace.broker.share.ShareStates;
import io.tailrace.cluster.share.SavedShare;
import io.tailrace.cluster.share.ShareKey;
import io.tailrace.cluster.share.ShareStateAnswer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** Has the state of share-partitions initialised, and waits for a coordinator that is about to be there: its topic may have been created just now. */
public record SharePreparation(Vertx vertx, ShareStates states) {

    /** Shorter than clients wait for a response. */
    private static final long PATIENCE_MS = 10_000;

    private static final long AGAIN_MS = 50;

    /** Never fails. A group that has read the partition before goes on from there if {@code start} is undecided. */
    Future<Errors> initialise(ShareKey key, int stateEpoch, long start) {
        return patiently(() -> states.initialise(key, stateEpoch, start), System.currentTimeMillis() + PATIENCE_MS);
    }

    /** The same for a group that is to forget how far it was. */
    Future<Errors> beginAnew(ShareKey key, int stateEpoch, long start) {
        if (start != SavedShare.UNDECIDED) {
            return initialise(key, stateEpoch, start);
        }
        return patiently(() -> states.delete(key), System.currentTimeMillis() + PATIENCE_MS)
                .compose(error ->
                        error == Errors.NONE ? initialise(key, stateEpoch, start) : Future.succeededFuture(error));
    }

    private Future<Errors> patiently(Supplier<Future<ShareStateAnswer>> ask, long untilMs) {
        return ask.get().compose(answer -> {
            if (!ShareStates.isPassing(answer.error()) || System.currentTimeMillis() >= untilMs) {
                return Future.succeededFuture(answer.error());
            }
            Promise<Errors> later = Promise.promise();
            vertx.setTimer(AGAIN_MS, rang -> patiently(ask, untilMs).onComplete(later));
            return later.future();
        });
    }
}
