// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.DisconnectException;

/**
 * The lock and the clock that all parts of an in-memory broker share. A connection's thread holds the lock while it
 * handles a request, and releases it only to wait.
 */
final class BrokerLock {

    /** The id of the broker's only node. */
    static final int NODE_ID = 1;

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Consumer<BrokerLock> afterStep;
    private final long startMs = System.currentTimeMillis();
    private long nowMs = startMs;
    private boolean isClosed;

    /** @param afterStep runs with the lock after each outermost step */
    BrokerLock(Consumer<BrokerLock> afterStep) {
        this.afterStep = afterStep;
    }

    interface Step<T> {
        T run() throws InterruptedException;
    }

    interface Change {
        void run() throws InterruptedException;
    }

    /** Runs a step with the lock, and wakes all threads that wait for a change. */
    <T> T locked(Step<T> step) {
        lock.lock();
        try {
            T result = step.run();
            if (lock.getHoldCount() == 1) {
                afterStep.accept(this);
            }
            return result;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new DisconnectException("interrupted");
        } finally {
            if (lock.getHoldCount() == 1) {
                signal();
            }
            lock.unlock();
        }
    }

    /** Like {@link #locked}, for a step without a result. */
    void change(Change change) {
        locked(() -> {
            change.run();
            return true;
        });
    }

    /** Wakes all threads that wait for a change. They continue when this thread releases the lock. */
    void signal() {
        changed.signalAll();
    }

    /** Waits until the state changes. The caller must hold the lock. */
    @SuppressWarnings("WaitNotInLoop") // the callers loop
    void awaitChange() throws InterruptedException {
        checkOpen();
        changed.await();
        checkOpen();
    }

    /**
     * Like {@link #awaitChange()}, with a timeout.
     *
     * @return the remaining nanoseconds; 0 or less after the timeout
     */
    @SuppressWarnings("WaitNotInLoop") // the callers loop
    long awaitChange(long nanos) throws InterruptedException {
        checkOpen();
        long left = changed.awaitNanos(nanos);
        checkOpen();
        return left;
    }

    private void checkOpen() {
        if (isClosed) {
            throw new DisconnectException("the in-memory broker is closed");
        }
    }

    void close() {
        isClosed = true;
    }

    /**
     * Returns the time of sessions and transactions, in milliseconds since the epoch. It changes only when a test
     * advances it.
     */
    long nowMs() {
        return nowMs;
    }

    long startMs() {
        return startMs;
    }

    void setNowMs(long nowMs) {
        this.nowMs = nowMs;
    }

    /**
     * Waits for a test's condition.
     *
     * @param message supplies the text of the {@link AssertionError} after the timeout
     */
    void await(BooleanSupplier isTrue, Supplier<String> message) {
        change(() -> {
            long nanosLeft = TIMEOUT.toNanos();
            while (!isTrue.getAsBoolean()) {
                if (nanosLeft <= 0) {
                    throw new AssertionError(message.get() + " after " + TIMEOUT.toSeconds() + " s");
                }
                nanosLeft = awaitChange(nanosLeft);
            }
        });
    }
}
