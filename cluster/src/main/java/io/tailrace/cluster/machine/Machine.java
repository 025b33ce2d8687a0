// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.machine;

import java.util.List;

/**
 * A pure state machine: it turns events into effects, which its host performs.
 *
 * <p>A machine does no I/O, reads no clock, draws no randomness, logs nothing, starts no thread and keeps no callback. The
 * outcome of requested I/O comes back as an event. A host on one Vert.x context feeds it events and performs its effects.
 *
 * <p><b>Ordering law.</b> The host performs the effects of a step in list order, and finishes them before the next step. An
 * effect that promises durability comes only from the step that learns of the completed sync, never from the step that requests
 * it.
 *
 * <p><b>Threading.</b> Owned by one thread (or one simulated one); not safe for use by two.
 *
 * @param <E> the sealed family of events: requests as nouns, facts in the past tense
 * @param <F> the sealed family of effects, in the imperative
 */
@FunctionalInterface
public interface Machine<E, F> {

    /**
     * Handles one event.
     *
     * @param nowMs the host's clock in epoch milliseconds; never decreases between calls
     * @return the effects that the host must perform, in order
     */
    List<F> step(E event, long nowMs);
}
