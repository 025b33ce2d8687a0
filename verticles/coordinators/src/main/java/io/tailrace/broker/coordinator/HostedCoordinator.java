// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.coordinator;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.time.SteadyClock;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.coordinator.CoordinatorEffect;
import io.tailrace.cluster.coordinator.CoordinatorEvent;
import io.tailrace.cluster.coordinator.CoordinatorRecordCodec;
import io.tailrace.cluster.coordinator.PartitionCoordinator;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link PartitionCoordinator} of one partition: feeds it events and performs its effects, on the context of its host.
 *
 * @param <Q> requests
 * @param <A> answers
 * @param <F> follow-ups
 */
public final class HostedCoordinator<Q, A, F> {

    private static final Logger LOG = LoggerFactory.getLogger(HostedCoordinator.class);

    /** Kafka's {@code offsets.commit.timeout.ms}: how long a write may wait for the replicas. */
    private static final long APPEND_TIMEOUT_MS = 5_000;

    private static final long WARNING_INTERVAL_MS = 10_000;

    /**
     * A request that waits for an answer.
     *
     * @param refused called instead if the coordinator is not here, is loading, or the log refused the records
     */
    public record Asker<A>(Consumer<A> answered, Consumer<Errors> refused) {}

    /**
     * What the coordinators of a host share.
     *
     * @param flush called when requests may have been answered
     */
    record Surroundings(
            Vertx vertx,
            Context context,
            Bus bus,
            CoordinatorRecordCodec codec,
            StateAdmission admission,
            Runnable flush) {}

    private final Surroundings surroundings;
    private final PartitionKey partition;
    private final PartitionCoordinator<Q, A, F> machine;
    private final Consumer<HostedCoordinator<Q, A, F>> onActive;
    private final Map<Long, Asker<A>> askers = new HashMap<>();
    private final ArrayDeque<CoordinatorEvent<Q>> events = new ArrayDeque<>();

    private long lastTicket;
    private int leaderEpoch = -1;
    private boolean stepping;
    private long timerId = -1;
    private long reportedBytes;
    private long nextWarningMs = Long.MIN_VALUE;

    /** Of the last write, as it was logged: many may be refused for one reason. */
    private Errors lastError = Errors.NONE;

    HostedCoordinator(
            Surroundings surroundings,
            PartitionKey partition,
            PartitionCoordinator<Q, A, F> machine,
            Consumer<HostedCoordinator<Q, A, F>> onActive) {
        this.surroundings = surroundings;
        this.partition = partition;
        this.machine = machine;
        this.onActive = onActive;
    }

    public PartitionKey partition() {
        return partition;
    }

    /** Whether requests reach the machine. */
    public boolean isActive() {
        return machine.active();
    }

    /** The newest leader epoch of the partition that this node knows. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    public void request(Q request, Asker<A> asker) {
        if (!surroundings.admission().admits(() -> machine.growth(request))) {
            asker.refused().accept(Errors.POLICY_VIOLATION);
            surroundings.flush().run();
            return;
        }
        long ticket = ++lastTicket;
        askers.put(ticket, asker);
        feed(new CoordinatorEvent.Requested<>(ticket, request));
    }

    void setMaxMessageBytes(int bytes) {
        machine.setMaxMessageBytes(bytes);
    }

    void elected(int epoch) {
        leaderEpoch = Math.max(leaderEpoch, epoch);
        feed(new CoordinatorEvent.Elected<>(epoch));
    }

    void resigned(int epoch) {
        leaderEpoch = Math.max(leaderEpoch, epoch);
        feed(new CoordinatorEvent.Resigned<>(epoch));
    }

    /** Events that effects bring about at once wait for the end of the step (ordering law). */
    private void feed(CoordinatorEvent<Q> event) {
        events.add(event);
        if (stepping) {
            return;
        }
        stepping = true;
        try {
            while (!events.isEmpty()) {
                machine.step(events.remove(), SteadyClock.nowMs(), System.currentTimeMillis())
                        .forEach(this::perform);
            }
        } finally {
            stepping = false;
        }
        long heapBytes = machine.heapBytes();
        if (heapBytes != reportedBytes) {
            surroundings.admission().memory().add(heapBytes - reportedBytes);
            reportedBytes = heapBytes;
        }
        surroundings.flush().run();
    }

    private void perform(CoordinatorEffect<A> effect) {
        switch (effect) {
            case CoordinatorEffect.Append<A> append -> append(append);
            case CoordinatorEffect.Reply<A> reply -> {
                @Nullable Asker<A> asker = askers.remove(reply.ticket());
                if (asker != null) {
                    asker.answered().accept(reply.answer());
                }
            }
            case CoordinatorEffect.Refuse<A> refuse -> {
                @Nullable Asker<A> asker = askers.remove(refuse.ticket());
                if (asker != null) {
                    asker.refused().accept(refuse.error());
                }
            }
            case CoordinatorEffect.Load<A> load -> load(load);
            case CoordinatorEffect.WakeAt<A> wake -> wakeAt(wake.atMs());
            case CoordinatorEffect.TooLarge<A> rejected -> warn(rejected);
        }
    }

    private void append(CoordinatorEffect.Append<A> append) {
        Append request = new Append(
                Append.Origin.COORDINATOR,
                (short) -1,
                System.currentTimeMillis() + APPEND_TIMEOUT_MS,
                List.of(new Append.Part(partition, append.leaderEpoch(), CoordinatorBatches.encode(append.batch()))));
        Bus bus = surroundings.bus();
        bus.ask(bus.shardOf(partition), request).onComplete(reply -> {
            Errors error =
                    reply.succeeded() ? reply.result().results().get(0).error() : BusException.errorOf(reply.cause());
            logChange(error);
            feed(
                    error == Errors.NONE
                            ? new CoordinatorEvent.Committed<>(append.batchId())
                            : new CoordinatorEvent.AppendFailed<>(append.batchId(), error));
        });
    }

    private void warn(CoordinatorEffect.TooLarge<A> rejected) {
        long nowMs = SteadyClock.nowMs();
        if (nowMs >= nextWarningMs) {
            nextWarningMs = nowMs + WARNING_INTERVAL_MS;
            LOG.warn(
                    "a coordinator write of {} bytes is too large; raise max.message.bytes of topic {}: {}",
                    rejected.bytes(),
                    partition.topic(),
                    rejected.key());
        }
    }

    private void logChange(Errors error) {
        if (error != lastError && error == Errors.NONE) {
            LOG.info("{} takes records again", partition.topicPartition());
        } else if (error != lastError) {
            LOG.warn("{} takes no records: {}", partition.topicPartition(), error);
        }
        lastError = error;
    }

    private void load(CoordinatorEffect.Load<A> load) {
        new CoordinatorLoader(
                        surroundings.bus(),
                        surroundings.context(),
                        surroundings.codec(),
                        partition,
                        load.leaderEpoch(),
                        entries -> feed(new CoordinatorEvent.Replayed<>(load.loadId(), entries)))
                .load()
                .onSuccess(error -> {
                    if (error != Errors.NONE) {
                        LOG.debug("{} could not be loaded: {}", partition.topicPartition(), error);
                    }
                    feed(
                            error == Errors.NONE
                                    ? new CoordinatorEvent.LoadFinished<>(load.loadId())
                                    : new CoordinatorEvent.LoadFailed<>(load.loadId(), error));
                    if (machine.active()) {
                        onActive.accept(this);
                    }
                });
    }

    private void wakeAt(long atMs) {
        if (timerId >= 0) {
            surroundings.vertx().cancelTimer(timerId);
        }
        timerId = surroundings.vertx().setTimer(Math.max(1, atMs - SteadyClock.nowMs()), rang -> {
            timerId = -1;
            feed(new CoordinatorEvent.Woken<>());
        });
    }

    /** Sends the clients of waiting requests to the next coordinator. */
    void close() {
        resigned(Integer.MAX_VALUE);
        if (timerId >= 0) {
            surroundings.vertx().cancelTimer(timerId);
            timerId = -1;
        }
    }
}
