// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import java.net.InetSocketAddress;

/** Decides whether and when a new connection is admitted, for example by connection rates. Safe from any thread. */
@FunctionalInterface
public interface ConnectionAdmission {

    /** The connection is to be closed. */
    long REFUSED = -1;

    /** How long a connection that has just come is not to be read, in milliseconds; {@link #REFUSED} if its turn is too far away. */
    long waitMs(InetSocketAddress remote);

    /** How many connections there may be now, where that can change while the node runs. */
    default ConnectionRules rules(ConnectionRules atStart) {
        return atStart;
    }

    /** Takes all at once. */
    static ConnectionAdmission open() {
        return remote -> 0;
    }
}
