// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

/** How much of a room a node needs. Each level includes those before it. The names travel between nodes. */
enum Detail {
    NONE,
    COUNT,
    MEMBERS,
    SIGNALS;

    boolean includes(Detail other) {
        return compareTo(other) >= 0;
    }
}
