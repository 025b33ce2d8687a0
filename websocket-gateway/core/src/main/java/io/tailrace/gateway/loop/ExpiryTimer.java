// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

import io.tailrace.gateway.access.Visitor;

/**
 * Closes an idle connection when its token expires, which frees its groups and presence entries. A timer exists only
 * during the token's last rounds of pings, so that other connections cost no memory for it.
 */
public final class ExpiryTimer {

    public static final long NONE = -1;

    private ExpiryTimer() {}

    /**
     * Replaces a connection's timer. Call it after each login and at each ping.
     *
     * @return the id of the new timer, or {@link #NONE}
     */
    public static long reset(long timer, LoopDependencies shared, Visitor visitor, KeepAliveConnection connection) {
        cancel(timer, shared);
        long leftMs = visitor.expiresInMs();
        return leftMs > 2L * shared.limits().pingMs()
                ? NONE
                : shared.loop().vertx().setTimer(leftMs + 1, due -> connection.recheck());
    }

    public static void cancel(long timer, LoopDependencies shared) {
        if (timer != NONE) {
            shared.loop().vertx().cancelTimer(timer);
        }
    }
}
