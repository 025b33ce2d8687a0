// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.impl.future.FutureBase;
import io.vertx.core.internal.ContextInternal;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Runs all events of a simulation on the calling thread, in the order of their simulated time.
 *
 * <p>A task runs without interruption, but {@linkplain #spend spends} simulated time while it computes or waits for a
 * disk. Its thread is busy meanwhile, and whatever it submits takes effect at the time that it has reached.
 */
public final class Scheduler implements AutoCloseable {

    /** The wall clock at the start of each simulation: 2026-01-01. */
    private static final long EPOCH_MS = 1_767_225_600_000L;

    private static final int MAX_LOG_LINES = 20_000;

    private static final long SOON_NANOS = 20_000_000;

    private static volatile Scheduler active;

    private record Event(long atNanos, long sequence, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return atNanos == other.atNanos
                    ? Long.compare(sequence, other.sequence)
                    : Long.compare(atNanos, other.atNanos);
        }
    }

    /** The tasks that have started and not ended. */
    final Set<BlockingTasks.Task> blockingTasks = new LinkedHashSet<>();

    private final Thread owner = Thread.currentThread();

    // Most events are due at once, while most waiting ones are timeouts. Two queues keep the busy one shallow.
    private final PriorityQueue<Event> soon = new PriorityQueue<>();
    private final PriorityQueue<Event> later = new PriorityQueue<>();

    private final SplittableRandom seeds;
    private final SplittableRandom noise;
    private final Deque<String> log = new ArrayDeque<>();
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private final Map<Object, Integer> identities = new IdentityHashMap<>();
    private long nowNanos;
    private long lastEventNanos;
    private long sequence;
    private long trace;
    private SimThread current;

    /** Becomes the scheduler of the {@link StandIns} until it is closed. */
    public Scheduler(long seed) {
        seeds = new SplittableRandom(seed);
        noise = seeds.split();
        active = this;
        FutureBase.exceptionHandler(Thread.currentThread(), this::onUnhandled);
    }

    /** Receives what Vert.x has caught from a task, or from the callback of a future. */
    void onUnhandled(Throwable failure) {
        SimThread thread = current();
        if (thread == null) {
            violation("uncaught exception", failure);
        } else if (!thread.isHung()) {
            violation("uncaught exception on node " + thread.process().host(), failure);
        }
    }

    static Scheduler active() {
        return active;
    }

    /** Returns an independent source of randomness. */
    public SplittableRandom newRandom() {
        return seeds.split();
    }

    SplittableRandom noise() {
        return noise;
    }

    public long nowNanos() {
        return nowNanos;
    }

    /** Returns the time since the simulation began. */
    public long nowMs() {
        return nowNanos / 1_000_000;
    }

    /** Returns the system clock of the running process. */
    public long wallClockMs() {
        return EPOCH_MS + nowMs() + (current == null ? 0 : current.process().clockSkewMs());
    }

    /** Returns the simulated thread that is running, or null in an event of the network, a client or a fault. */
    SimThread current() {
        return current;
    }

    /** Returns the process whose code is running, or null if there is none or its thread has hung. */
    public SimProcess currentProcess() {
        return current == null || current.isHung() ? null : current.process();
    }

    /** Returns the address of the machine whose code is running. */
    public int runningHost() {
        return current.process().host();
    }

    /** Returns a seeded number in place of the object's identity hash. */
    int identityOf(Object object) {
        return identities.computeIfAbsent(object, first -> noise.nextInt());
    }

    void runAs(SimThread thread, Runnable task) {
        current = thread;
        try {
            task.run();
        } finally {
            current = null;
        }
    }

    void spend(long nanos) {
        nowNanos += nanos;
    }

    public void afterNanos(long delayNanos, Runnable action) {
        if (!Thread.currentThread().equals(owner) && !(Thread.currentThread() instanceof BlockingTasks.Task)) {
            violation("a real thread took part: " + Thread.currentThread().getName());
        } else if (current == null || !current.isHung()) {
            PriorityQueue<Event> events = delayNanos < SOON_NANOS ? soon : later;
            events.add(new Event(nowNanos + Math.clamp(delayNanos, 0, Long.MAX_VALUE / 2), sequence++, action));
        }
    }

    public void afterMs(long delayMs, Runnable action) {
        afterNanos(TimeUnit.MILLISECONDS.toNanos(delayMs), action);
    }

    public Future<Void> sleep(long delayMs) {
        Promise<Void> due = Promise.promise();
        afterMs(delayMs, due::complete);
        return due.future();
    }

    public void everyMs(long periodMs, Runnable action) {
        afterMs(periodMs, () -> {
            action.run();
            everyMs(periodMs, action);
        });
    }

    /** Runs events for at least the given time, or until the first violation. */
    public void runFor(long durationMs) {
        long endNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(durationMs);
        while (violations.isEmpty() && nextQueue().peek() instanceof Event next && next.atNanos <= endNanos) {
            runNextEvent();
        }
        nowNanos = Math.max(endNanos, lastEventNanos);
    }

    private PriorityQueue<Event> nextQueue() {
        return soon.isEmpty() || (!later.isEmpty() && later.peek().compareTo(soon.peek()) < 0) ? later : soon;
    }

    private void runNextEvent() {
        Event next = nextQueue().remove();
        nowNanos = next.atNanos;
        lastEventNanos = nowNanos;
        trace = 31 * trace + nowNanos;
        next.action.run();
    }

    /**
     * Blocks the running task while the condition holds, so that other threads see its work half done. The other events
     * run on top of its stack. Thus only an event can end the condition, and {@link #runFor} does not return before that.
     */
    void blockWhile(BooleanSupplier condition) {
        SimThread blocked = current;
        long blockedNanos = nowNanos;
        ContextInternal context = ContextInternal.current();
        if (context != null) {
            context.endDispatch(null);
        }
        current = null;
        while (violations.isEmpty() && condition.getAsBoolean()) {
            runNextEvent();
        }
        current = blocked;
        nowNanos = Math.max(blockedNanos, lastEventNanos);
        if (context != null) {
            context.beginDispatch();
        }
        if (!violations.isEmpty() || !blocked.process().isAlive()) {
            blocked.hang();
        }
    }

    /** Returns a hash of the times of all events so far. */
    public long trace() {
        return trace;
    }

    public long eventCount() {
        return sequence;
    }

    public void log(String line) {
        if (log.size() == MAX_LOG_LINES) {
            log.removeFirst();
        }
        log.add(nowMs() + " ms "
                + (current == null ? "" : "node " + current.process().host() + " ") + line);
    }

    public List<String> logLines() {
        return List.copyOf(log);
    }

    /** Records a broken rule, which ends the simulation. */
    public void violation(String description) {
        violations.add(description + " (at " + nowMs() + " ms)");
    }

    /** Records an exception that only a bug can cause. */
    public void violation(String description, Throwable cause) {
        String stack = Arrays.stream(cause.getStackTrace())
                .limit(12)
                .map(frame -> "\n    at " + frame)
                .collect(Collectors.joining());
        if (cause.getCause() == null) {
            violation(description + ": " + cause + stack);
        } else {
            violation(description + ": " + cause, cause.getCause());
        }
    }

    public List<String> violations() {
        return List.copyOf(violations);
    }

    @Override
    public void close() {
        BlockingTasks.Task.abandonAll(this);
        FutureBase.exceptionHandler(Thread.currentThread(), null);
        soon.clear();
        later.clear();
        identities.clear();
    }
}
