// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

/**
 * Identifies one fetch of a replication session.
 *
 * @param session chosen by the follower; increases with each new session between that follower process and a leader
 * @param number the fetch's sequence number. Fetch 0 starts the session, and names every partition that the follower
 *     copies from this leader
 */
public record FetchNumber(long session, int number) {

    boolean isFirst() {
        return number == 0;
    }
}
