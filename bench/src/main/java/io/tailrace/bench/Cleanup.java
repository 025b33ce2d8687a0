// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A list of cleanup steps that run in reverse order on close, like the resources of a try-with-resources statement.
 * Thread-safe.
 */
public final class Cleanup implements AutoCloseable {

    /** A cleanup action, such as stopping a process or deleting a topic. */
    public interface Step {
        void run() throws Exception;
    }

    private final Deque<Step> steps = new ArrayDeque<>();

    private boolean isClosed;

    public synchronized boolean isClosed() {
        return isClosed;
    }

    public synchronized void add(Step step) {
        steps.push(step);
    }

    /** Runs every step once, even if an earlier one fails, and then throws the first failure. */
    @Override
    public synchronized void close() throws IOException {
        isClosed = true;
        IOException failure = null;
        for (Step step = steps.poll(); step != null; step = steps.poll()) {
            try {
                step.run();
            } catch (Exception e) {
                if (failure == null) {
                    failure = new IOException("the bench could not clean up: " + e.getMessage(), e);
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
