// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import io.tailrace.client.cli.wire.CommandException;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** How long a command that reads continuously waits for a broker that answered before. */
final class Outage {

    private static final long LONGEST_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private long lastAnswerNs = Long.MIN_VALUE;

    void answered() {
        lastAnswerNs = System.nanoTime();
    }

    /** Returns after a pause if a retry may succeed; throws {@code trouble} if not, or if no broker has answered for too long. */
    void pause(CommandException trouble) {
        boolean mayPass = trouble.isPassing() || trouble.getCause() instanceof IOException;
        if (!mayPass || lastAnswerNs == Long.MIN_VALUE || System.nanoTime() - lastAnswerNs > LONGEST_NS) {
            throw trouble;
        }
        LockSupport.parkNanos(PAUSE_NS);
    }
}
