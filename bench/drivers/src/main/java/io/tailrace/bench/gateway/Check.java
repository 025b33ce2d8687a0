// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import io.tailrace.protocol.time.SteadyClock;

/**
 * Checks that every client got all its records, once and in order. The results of a run that loses records would be
 * meaningless.
 */
final class Check {

    private static final long TIMEOUT_MS = 120_000;

    private Check() {}

    /**
     * Waits until the subscribers have received all records, and throws if any are missing or out of order.
     *
     * @param keyCount the number of keys, each of which has one subscriber; 0 if every subscriber gets all records
     * @param readers the first this many subscribers have granted flow-control credit; the others must have received
     *     nothing
     * @param sent the number of records written; they were assigned to the keys round-robin
     */
    static void complete(Fleet fleet, int keyCount, int readers, long sent) throws InterruptedException {
        long expected = 0;
        for (int client = 0; client < readers; client++) {
            expected += keyCount == 0 ? sent : ofKey(client, keyCount, sent);
        }
        long deadlineMs = SteadyClock.nowMs() + TIMEOUT_MS;
        while (fleet.sum(Client::received) < expected && SteadyClock.nowMs() < deadlineMs) {
            Thread.sleep(20);
        }
        long received = fleet.sum(Client::received);
        long wrong = fleet.sum(Client::wrong);
        if (received != expected || wrong > 0) {
            throw new IllegalStateException(
                    "received " + received + " of " + expected + " records, " + wrong + " times out of order");
        }
    }

    private static long ofKey(int key, int keyCount, long sent) {
        return sent / keyCount + (key < sent % keyCount ? 1 : 0);
    }
}
