// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.house;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Starts a further test class only while the machine has idle time. Some classes mostly wait and others use all cores, so a fixed number
 * at a time would either leave cores idle or starve the nodes. It skips no class: it is a condition because JUnit evaluates those before
 * it starts the clock of a class.
 */
public final class WhileCoresIdle implements ExecutionCondition {

    /** So many classes run however busy the machine is. */
    private static final int ALWAYS = 3;

    /** The share of all cores above which no further class starts. */
    private static final double BUSY = 0.8;

    /** Long enough for the class that started last to show its load. */
    private static final long WINDOW_MS = 1_000;

    private final OperatingSystemMXBean machine = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

    /** Fair, to keep the order of the classes. */
    private final Lock queue = new ReentrantLock(true);

    /** Has a permit for each class that ended since the last look. */
    private final Semaphore ended = new Semaphore(0);

    /** Guarded by {@link #queue}. */
    private int running;

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (context.getParent().orElseThrow().equals(context.getRoot())) {
            awaitTurn();
            AutoCloseable atTheEnd = ended::release;
            context.getStore(ExtensionContext.Namespace.GLOBAL).put(this, atTheEnd);
        }
        return ConditionEvaluationResult.enabled("its turn has come");
    }

    private void awaitTurn() {
        queue.lock();
        try {
            running -= ended.drainPermits();
            machine.getCpuLoad(); // each call returns the load since the last one
            while (running >= ALWAYS) {
                if (ended.tryAcquire(WINDOW_MS, TimeUnit.MILLISECONDS)) {
                    running--;
                } else if (machine.getCpuLoad() < BUSY) {
                    break;
                }
            }
            running++;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        } finally {
            queue.unlock();
        }
    }
}
