// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;

/** A simulated thread, which runs its tasks one after the other. Each task takes a random time, so threads interleave. */
public final class SimThread {

    private static final int MAX_TASK_NANOS = 40_000;

    /** One in this many tasks is preempted. */
    private static final int PREEMPTION_ODDS = 200;

    private static final int MAX_PREEMPTION_NANOS = 10_000_000;

    private final SimProcess process;
    private final Scheduler scheduler;
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private long busyUntilNanos;
    private boolean isScheduled;
    private boolean isHung;

    public SimThread(SimProcess process) {
        this.process = process;
        this.scheduler = process.scheduler();
    }

    SimProcess process() {
        return process;
    }

    public void execute(Runnable task) {
        scheduler.afterNanos(0, () -> enqueue(task));
    }

    /** Blocks the thread for ever. The rest of its current task has no effect on other threads. */
    void hang() {
        isHung = true;
    }

    boolean isHung() {
        return isHung;
    }

    /** Call this from an event of the scheduler only. */
    void enqueue(Runnable task) {
        tasks.add(task);
        if (!isScheduled) {
            isScheduled = true;
            runNext();
        }
    }

    void runNext() {
        if (isHung || !process.isAlive()) {
            tasks.clear();
        } else if (!process.isRunning()) {
            process.suspend(this);
        } else if (scheduler.nowNanos() < busyUntilNanos) {
            scheduler.afterNanos(busyUntilNanos - scheduler.nowNanos(), this::runNext);
        } else {
            run(tasks.remove());
            isScheduled = !tasks.isEmpty();
            if (isScheduled) {
                scheduler.afterNanos(0, this::runNext);
            }
        }
    }

    private void run(Runnable task) {
        SplittableRandom noise = scheduler.noise();
        scheduler.spend(1 + noise.nextInt(noise.nextInt(PREEMPTION_ODDS) == 0 ? MAX_PREEMPTION_NANOS : MAX_TASK_NANOS));
        try {
            scheduler.runAs(this, task);
        } catch (RuntimeException | AssertionError e) {
            if (!isHung) {
                scheduler.violation("uncaught exception on node " + process.host(), e);
            }
        }
        busyUntilNanos = scheduler.nowNanos();
    }
}
