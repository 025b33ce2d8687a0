// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/** One run of a node's program. Its threads stop while it is paused, and for ever when it has exited. */
public final class SimProcess {

    private final Scheduler scheduler;
    private final int host;
    private final LongSupplier clockSkewMs;
    private final Set<SimThread> suspended = new LinkedHashSet<>();
    private final Set<Runnable> exitListeners = new LinkedHashSet<>();
    private boolean isAlive = true;
    private boolean isPaused;

    public SimProcess(Scheduler scheduler, int host, LongSupplier clockSkewMs) {
        this.scheduler = scheduler;
        this.host = host;
        this.clockSkewMs = clockSkewMs;
    }

    public Scheduler scheduler() {
        return scheduler;
    }

    /** Returns the address of its machine in the {@link Network}. */
    public int host() {
        return host;
    }

    long clockSkewMs() {
        return clockSkewMs.getAsLong();
    }

    public boolean isAlive() {
        return isAlive;
    }

    public boolean isRunning() {
        return isAlive && !isPaused;
    }

    public void pause() {
        isPaused = true;
    }

    public void resume() {
        isPaused = false;
        suspended.forEach(thread -> scheduler.afterNanos(scheduler.noise().nextLong(1_000_000), thread::runNext));
        suspended.clear();
    }

    void suspend(SimThread thread) {
        suspended.add(thread);
    }

    public void addExitListener(Runnable listener) {
        exitListeners.add(listener);
    }

    void removeExitListener(Runnable listener) {
        exitListeners.remove(listener);
    }

    public void exit() {
        isAlive = false;
        List.copyOf(exitListeners).forEach(Runnable::run);
        exitListeners.clear();
    }
}
