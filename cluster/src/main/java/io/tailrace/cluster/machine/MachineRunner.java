// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.machine;

import java.util.ArrayDeque;
import java.util.function.ObjLongConsumer;

/**
 * Runs a machine and performs its effects in order. An event that an effect raises synchronously is queued until all
 * effects of the step are done.
 *
 * <p>Used by the thread that owns the machine.
 *
 * @param <E> events
 * @param <F> effects
 */
public final class MachineRunner<E, F> {

    private final Machine<E, F> machine;
    private final ObjLongConsumer<F> host;
    private final ArrayDeque<E> events = new ArrayDeque<>();
    private boolean stepping;

    /** @param host carries out an effect, at the given time; it may {@link #feed} events */
    public MachineRunner(Machine<E, F> machine, ObjLongConsumer<F> host) {
        this.machine = machine;
        this.host = host;
    }

    /** Handles an event and all events that its effects raise. If called from an effect, it only queues the event. */
    public void feed(E event, long nowMs) {
        events.add(event);
        if (stepping) {
            return;
        }
        stepping = true;
        try {
            while (!events.isEmpty()) {
                machine.step(events.remove(), nowMs).forEach(effect -> host.accept(effect, nowMs));
            }
        } finally {
            stepping = false;
        }
    }
}
