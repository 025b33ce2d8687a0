// SPDX-License-Identifier: Apache-2.0
package org.apache.ratis.util;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Replaces Ratis' class of the same name with one that loses no signal.
 *
 * <p>Ratis' own class loses a signal that arrives between a thread's check for work and its timed wait. To make up for
 * that, the thread that applies entries polls ten times a second, which no setting changes. This class keeps a signal
 * until a thread waits for it, so that thread polls only every ten seconds. It takes effect because this module
 * precedes Ratis on the class path; Ratis' class would only cost more CPU.
 */
public class AwaitForSignal {

    /** The name suffix of the Ratis thread that applies entries. Only that thread's polling interval is lengthened. */
    private static final String APPLIES = "StateMachineUpdater";

    private static final long POLL_MS = 10_000;

    private final String name;
    private final boolean applies;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition signaled = lock.newCondition();

    /** True if a signal has arrived that no thread has consumed. Guarded by the lock. */
    private boolean pending;

    /** Creates the signal for the thread with this name. */
    public AwaitForSignal(Object name) {
        this.name = name + "-" + getClass().getSimpleName();
        this.applies = name.toString().endsWith(APPLIES);
    }

    /** Waits for a signal, or returns at once if one is pending. */
    public void await() throws InterruptedException {
        lock.lock();
        try {
            while (!pending) {
                signaled.await();
            }
            pending = false;
        } finally {
            lock.unlock();
        }
    }

    /** Like {@link #await()}, with a timeout. Returns false if no signal arrived. */
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        if (time <= 0) {
            return false;
        }
        long leftNanos = applies ? TimeUnit.MILLISECONDS.toNanos(POLL_MS) : unit.toNanos(time);
        lock.lock();
        try {
            while (!pending && leftNanos > 0) {
                leftNanos = signaled.awaitNanos(leftNanos);
            }
            boolean came = pending;
            pending = false;
            return came;
        } finally {
            lock.unlock();
        }
    }

    /** Wakes the waiting thread, or the next one that waits. */
    public void signal() {
        lock.lock();
        try {
            pending = true;
            signaled.signalAll();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
