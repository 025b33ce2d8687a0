// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

/**
 * The limits of one connection.
 *
 * @param frameBytes the maximum size of a message to the server
 * @param subscriptions the maximum of open subscriptions
 * @param publishRecords the maximum of unacknowledged published records
 * @param publishBytes the maximum of unacknowledged published bytes
 * @param pingMs the longest time between two messages of the server
 */
public record Limits(int frameBytes, int subscriptions, int publishRecords, long publishBytes, long pingMs) {

    public static Limits defaults() {
        return new Limits(2 << 20, 128, 256, 4L << 20, 25_000);
    }
}
