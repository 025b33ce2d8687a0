// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli.wire;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** For what goes well a moment later: an election, a coordinator that reads its log. */
public final class Retry {

    private static final long FIRST_PAUSE_MS = 20;
    private static final long LONGEST_PAUSE_MS = 500;

    /** Longer than an election, and as long as a user should wait without output. */
    private static final long LIMIT_MS = 8_000;

    private Retry() {}

    /** Tries until it succeeds, fails for good, or has taken too long; then throws the last reason. */
    public static <T> T with(Supplier<T> attempt) {
        return with(LIMIT_MS, attempt);
    }

    public static <T> T with(long limitMs, Supplier<T> attempt) {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(limitMs);
        for (long pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(LONGEST_PAUSE_MS, 2 * pauseMs)) {
            try {
                return attempt.get();
            } catch (CommandException trouble) {
                if (!trouble.isPassing() || System.nanoTime() > deadlineNs) {
                    throw trouble;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMs));
            }
        }
    }
}
