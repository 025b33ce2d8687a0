// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks the replies that a verticle waits for. A verticle with its own thread must not stop before they have arrived:
 * Vert.x ends the thread, and a later reply causes an uncaught exception in the thread that delivers it.
 *
 * <p>Confined to the verticle's context.
 */
public final class PendingAnswers {

    private final Set<Future<?>> pending = new HashSet<>();

    /**
     * Tracks a future until it completes, and returns it.
     *
     * @param answer must complete on this context
     */
    public <T> Future<T> await(Future<T> answer) {
        if (!answer.isComplete()) {
            pending.add(answer);
            answer.onComplete(done -> pending.remove(answer));
        }
        return answer;
    }

    /**
     * Completes when all tracked futures have completed and the context has run its queued tasks. Never fails. Call
     * this from {@code stop()}, when the verticle accepts no new requests.
     */
    public Future<Void> settled(Context context) {
        Promise<Void> settled = Promise.promise();
        // Require idleness both before and after the queued tasks, because a reply that is handled in between may queue
        // another task.
        boolean wasIdle = pending.isEmpty();
        context.runOnContext(afterQueuedTasks -> {
            if (wasIdle && pending.isEmpty()) {
                settled.complete();
            } else {
                Future.join(List.copyOf(pending))
                        .onComplete(answered -> settled(context).onComplete(settled));
            }
        });
        return settled.future();
    }
}
