// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import io.smallrye.mutiny.subscription.Cancellable;
import io.vertx.core.Context;
import org.jspecify.annotations.Nullable;

/**
 * The thread of a blocking call, as the client's operations see it. An interrupt does not reach the send that such a
 * thread awaits, so its latest send is kept here. Thread-safe.
 */
public final class BlockingCaller {

    /** A subscription to a send. */
    public interface Send extends Cancellable {

        /** Returns how long the subscriber has been waiting, or 0 if it has its result. */
        long waitNanos();
    }

    final Context context;
    volatile @Nullable Send latestSend;

    /** @param context gets the thread's results, and has the trace that its sends continue */
    public BlockingCaller(Context context) {
        this.context = context;
    }

    public long sendWaitNanos() {
        Send send = latestSend;
        return send == null ? 0 : send.waitNanos();
    }

    public void cancelSend() {
        Send send = latestSend;
        if (send != null) {
            send.cancel();
        }
    }
}
