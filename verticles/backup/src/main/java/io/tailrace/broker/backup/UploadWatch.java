// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.BackupCall.Declined;
import io.tailrace.broker.backup.BackupCall.UploadRanges;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.function.Function;

/**
 * Fails an upload call that its node is no longer working on. The call's own timeout is so long that a lost request or
 * response would stop the backup for many intervals.
 *
 * @param probe sends an empty upload call, which the node declines as {@link #BUSY} while it uploads
 */
record UploadWatch(Vertx vertx, long intervalMs, Function<UploadRanges, Future<BackupCall>> probe) {

    /** The controller recognizes this text, so it must stay that of the previous release. */
    static final String BUSY = "the node is busy with an earlier request";

    Future<BackupCall> watch(UploadRanges call, Future<BackupCall> response) {
        Promise<BackupCall> result = Promise.promise();
        UploadRanges empty = new UploadRanges(call.folder(), 0, 0, List.of());
        long timer = vertx.setPeriodic(intervalMs, due -> probe.apply(empty).onComplete(probed -> {
            if (!new Declined(BUSY).equals(probed.result())) {
                result.tryFail("the node does not respond, or has lost the request");
            }
        }));
        response.onComplete(result::tryComplete, result::tryFail);
        return result.future().andThen(done -> vertx.cancelTimer(timer));
    }
}
