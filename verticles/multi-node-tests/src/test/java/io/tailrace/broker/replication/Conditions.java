// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;

/** Waits for conditions that other threads bring about. */
final class Conditions {

    private Conditions() {}

    static void eventually(BooleanSupplier condition) {
        Awaitility.await()
                .dontCatchUncaughtExceptions() // other tests stop their nodes while requests to them are open
                .atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(20))
                .until(condition::getAsBoolean);
    }
}
