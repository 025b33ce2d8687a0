// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import io.tailrace.cluster.coordinator.CoordinatorEffect;
import io.tailrace.cluster.coordinator.CoordinatorEvent;
import io.tailrace.cluster.coordinator.CoordinatorRecordCodec;
import io.tailrace.cluster.coordinator.CoordinatorState;
import io.tailrace.cluster.coordinator.PartitionCoordinator;
import io.tailrace.cluster.coordinator.UndoJournal;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/**
 * Runs a coordinator machine of the real broker without a log: every append commits at once. Callers must hold the
 * broker's lock.
 */
final class MemoryCoordinator<Q, A, F> {

    private final BrokerLock broker;
    private final PartitionCoordinator<Q, A, F> machine;
    private final Map<Long, Consumer<Object>> waiting = new HashMap<>();
    private final ArrayDeque<CoordinatorEvent<Q>> events = new ArrayDeque<>();
    private long lastTicket;
    private long wakeAtMs = Long.MAX_VALUE;
    private boolean isStepping;

    MemoryCoordinator(
            BrokerLock broker,
            CoordinatorRecordCodec codec,
            Function<UndoJournal, ? extends CoordinatorState<Q, A, F>> states) {
        this.broker = broker;
        this.machine = new PartitionCoordinator<>(PartitionCoordinator.Limits.DEFAULT, codec, states);
        feed(new CoordinatorEvent.Elected<>(0));
    }

    /** Submits a request and waits for its response. */
    <T extends A, R> R ask(Q request, Class<T> type, Function<T, R> answered, Function<Errors, R> refused)
            throws InterruptedException {
        Object[] answer = new Object[1];
        request(request, given -> answer[0] = given);
        if (answer[0] == null) {
            broker.signal(); // the request may have completed those of other threads
        }
        while (answer[0] == null) {
            broker.awaitChange();
        }
        return answer[0] instanceof Errors error ? refused.apply(error) : answered.apply(type.cast(answer[0]));
    }

    /**
     * Submits a request. The callback receives the response or an {@link Errors error}, and may submit further
     * requests.
     */
    void request(Q request, Consumer<Object> answered) {
        long ticket = ++lastTicket;
        waiting.put(ticket, answered);
        feed(new CoordinatorEvent.Requested<>(ticket, request));
    }

    private void feed(CoordinatorEvent<Q> event) {
        events.add(event);
        if (isStepping) {
            return;
        }
        isStepping = true;
        try {
            while (!events.isEmpty() || wakeAtMs <= broker.nowMs()) {
                machine.step(next(), broker.nowMs()).forEach(this::perform);
            }
        } finally {
            isStepping = false;
        }
    }

    private CoordinatorEvent<Q> next() {
        if (events.isEmpty()) {
            wakeAtMs = Long.MAX_VALUE;
            return new CoordinatorEvent.Woken<>();
        }
        return events.remove();
    }

    private void perform(CoordinatorEffect<A> effect) {
        if (effect instanceof CoordinatorEffect.Append<A> append) {
            feed(new CoordinatorEvent.Committed<>(append.batchId()));
        } else if (effect instanceof CoordinatorEffect.Load<A> load) {
            feed(new CoordinatorEvent.LoadFinished<>(load.loadId()));
        } else if (effect instanceof CoordinatorEffect.Reply<A> reply) {
            answer(reply.ticket(), reply.answer());
        } else if (effect instanceof CoordinatorEffect.Refuse<A> refuse) {
            answer(refuse.ticket(), refuse.error());
        } else if (effect instanceof CoordinatorEffect.WakeAt<A> wake) {
            wakeAtMs = wake.atMs();
        } else if (!(effect
                instanceof
                CoordinatorEffect.TooLarge<A>)) { // the machine also refuses that request, which reports the error
            throw new IllegalStateException("the in-memory broker does not handle " + effect);
        }
    }

    private void answer(long ticket, Object answer) {
        Consumer<Object> asker = waiting.remove(ticket);
        if (asker != null) {
            asker.accept(answer);
        }
    }

    /** Returns the broker time of the machine's next timer. */
    long wakeAtMs() {
        return wakeAtMs;
    }

    /** Runs the timers that are due at the broker's time. */
    void wake() {
        feed(new CoordinatorEvent.Woken<>());
    }
}
