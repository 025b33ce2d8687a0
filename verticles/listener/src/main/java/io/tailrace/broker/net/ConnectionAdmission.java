// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import java.net.InetSocketAddress;

/** Decides whether and when a new connection is admitted, for example by connection rates. Safe from any thread. */
@FunctionalInterface
public interface ConnectionAdmission {

    /** The result for a connection that must be closed. */
    long REFUSED = -1;

    /**
     * Returns how many milliseconds a new connection must wait before it is read, or {@link #REFUSED} if the wait would
     * be too long.
     */
    long waitMs(InetSocketAddress remote);

    /** Returns the current connection limits, which may change while the node runs. */
    default ConnectionLimits rules(ConnectionLimits atStart) {
        return atStart;
    }

    /** Returns an admission that accepts every connection at once. */
    static ConnectionAdmission open() {
        return remote -> 0;
    }
}
