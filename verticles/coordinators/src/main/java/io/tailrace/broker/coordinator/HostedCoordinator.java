// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.coordinator;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.bus.Gates;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.Gate;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.coordinator.CoordinatorEffect;
import io.tailrace.cluster.coordinator.CoordinatorEvent;
import io.tailrace.cluster.coordinator.CoordinatorRecordCodec;
import io.tailrace.cluster.coordinator.PartitionCoordinator;
import io.tailrace.protocol.time.SteadyClock;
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
 * Runs the {@link PartitionCoordinator} of one partition on the context of its host: feeds it events and performs its
 * effects.
 *
 * @param <Q> the type of requests
 * @param <A> the type of responses
 * @param <F> the type of follow-ups
 */
public final class HostedCoordinator<Q, A, F> {

    private static final Logger LOG = LoggerFactory.getLogger(HostedCoordinator.class);

    /** Kafka's {@code offsets.commit.timeout.ms}: how long a write may wait for the replicas. */
    private static final long APPEND_TIMEOUT_MS = 5_000;

    private static final long WARNING_INTERVAL_MS = 10_000;
    private static final long CORRUPT_RELOAD_MS = 30_000;

    /**
     * The callbacks of a waiting request.
     *
     * @param refused called if the coordinator is elsewhere or loading, or if the log has rejected the records
     */
    public record Callbacks<A>(Consumer<A> answered, Consumer<Errors> refused) {}

    /**
     * The services that the coordinators of a host share.
     *
     * @param flush sends the replies that have been collected
     */
    record Dependencies(
            Vertx vertx,
            Context context,
            Bus bus,
            Gates gates,
            CoordinatorRecordCodec codec,
            StateAdmission admission,
            Runnable flush) {}

    private final Dependencies dependencies;
    private final PartitionKey partition;
    private final PartitionCoordinator<Q, A, F> machine;
    private final Consumer<HostedCoordinator<Q, A, F>> onActive;
    private final Map<Long, Callbacks<A>> pending = new HashMap<>();
    private final ArrayDeque<CoordinatorEvent<Q>> events = new ArrayDeque<>();

    /** Null unless this node leads the partition. */
    private @Nullable Gate gate;

    private long lastTicket;
    private int leaderEpoch = -1;
    private boolean stepping;
    private long timerId = -1;
    private long reportedBytes;
    private long nextWarningMs = Long.MIN_VALUE;

    /** The result of the last write. Only changes are logged, because many writes may fail for one reason. */
    private Errors lastError = Errors.NONE;

    HostedCoordinator(
            Dependencies dependencies,
            PartitionKey partition,
            PartitionCoordinator<Q, A, F> machine,
            Consumer<HostedCoordinator<Q, A, F>> onActive) {
        this.dependencies = dependencies;
        this.partition = partition;
        this.machine = machine;
        this.onActive = onActive;
    }

    public PartitionKey partition() {
        return partition;
    }

    /** Returns true if the partition is loaded and serves requests. */
    public boolean isActive() {
        return machine.active();
    }

    /** Returns the newest leader epoch of the partition that this node knows. */
    public int leaderEpoch() {
        return leaderEpoch;
    }

    /** Serves a client or another node. The gate comes first, so a replaced coordinator neither decides nor says that it is loading. */
    void serve(Q request, Callbacks<A> callbacks) {
        if (gate == null) {
            refuse(callbacks, Errors.NOT_COORDINATOR);
        } else {
            gate.pass(proof -> submit(request, callbacks), () -> refuse(callbacks, Errors.NOT_COORDINATOR));
        }
    }

    private void refuse(Callbacks<A> callbacks, Errors error) {
        callbacks.refused().accept(error);
        dependencies.flush().run();
    }

    /** Passes a request to the machine without the gate. Call this only for the coordinator's own work, whose answer stays on this node. */
    public void submit(Q request, Callbacks<A> callbacks) {
        if (!dependencies.admission().admits(() -> machine.growth(request))) {
            refuse(callbacks, Errors.POLICY_VIOLATION);
            return;
        }
        long ticket = ++lastTicket;
        pending.put(ticket, callbacks);
        feed(new CoordinatorEvent.Requested<>(ticket, request));
    }

    void setMaxMessageBytes(int bytes) {
        machine.setMaxMessageBytes(bytes);
    }

    void elected(int epoch) {
        if (epoch > leaderEpoch) {
            replaceGate(dependencies.gates().open(new LeaderClaim(partition, epoch)));
        }
        leaderEpoch = Math.max(leaderEpoch, epoch);
        feed(new CoordinatorEvent.Elected<>(epoch));
    }

    private void replaceGate(@Nullable Gate next) {
        Gate ended = gate;
        gate = next;
        if (ended != null) {
            ended.close();
        }
    }

    void resigned(int epoch) {
        if (epoch >= leaderEpoch) {
            replaceGate(null);
        }
        leaderEpoch = Math.max(leaderEpoch, epoch);
        feed(new CoordinatorEvent.Resigned<>(epoch));
    }

    /** Steps the machine. An event that an effect causes is queued until the current step has ended. */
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
            dependencies.admission().memory().add(heapBytes - reportedBytes);
            reportedBytes = heapBytes;
        }
        dependencies.flush().run();
    }

    private void perform(CoordinatorEffect<A> effect) {
        switch (effect) {
            case CoordinatorEffect.Append<A> append -> append(append);
            case CoordinatorEffect.Reply<A> reply -> {
                @Nullable Callbacks<A> callbacks = pending.remove(reply.ticket());
                if (callbacks != null) {
                    callbacks.answered().accept(reply.answer());
                }
            }
            case CoordinatorEffect.Refuse<A> refuse -> {
                @Nullable Callbacks<A> callbacks = pending.remove(refuse.ticket());
                if (callbacks != null) {
                    callbacks.refused().accept(refuse.error());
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
                SteadyClock.nowMs() + APPEND_TIMEOUT_MS,
                List.of(new Append.Part(partition, append.leaderEpoch(), CoordinatorBatches.encode(append.batch()))));
        Bus bus = dependencies.bus();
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
        if (error == Errors.NOT_LEADER_OR_FOLLOWER) {
            return; // the partition has moved, and its clients find the new coordinator
        }
        if (error != lastError && error == Errors.NONE) {
            LOG.info("the coordinator can append to {} again", partition.topicPartition());
        } else if (error != lastError) {
            LOG.warn("the coordinator cannot append to {}: {}", partition.topicPartition(), error);
        }
        lastError = error;
    }

    private void load(CoordinatorEffect.Load<A> load) {
        new CoordinatorLoader(
                        dependencies.bus(),
                        dependencies.context(),
                        dependencies.codec(),
                        partition,
                        load.leaderEpoch(),
                        entries -> feed(new CoordinatorEvent.Replayed<>(load.loadId(), entries)))
                .load()
                .onSuccess(error -> {
                    if (error == Errors.CORRUPT_MESSAGE) {
                        onCorrupt(load);
                        return;
                    }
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

    /** Delays the next attempt, which would read the whole log again. An election does not wait for it. */
    private void onCorrupt(CoordinatorEffect.Load<A> load) {
        LOG.error(
                "{} is corrupt; its coordinator serves no requests until an intact replica leads",
                partition.topicPartition());
        dependencies
                .vertx()
                .setTimer(
                        CORRUPT_RELOAD_MS,
                        due -> feed(new CoordinatorEvent.LoadFailed<>(load.loadId(), Errors.CORRUPT_MESSAGE)));
    }

    private void wakeAt(long atMs) {
        if (timerId >= 0) {
            dependencies.vertx().cancelTimer(timerId);
        }
        timerId = dependencies.vertx().setTimer(Math.max(1, atMs - SteadyClock.nowMs()), timer -> {
            timerId = -1;
            feed(new CoordinatorEvent.Woken<>());
        });
    }

    /** Rejects the waiting requests with NOT_COORDINATOR, so that their clients find the next coordinator. */
    void close() {
        resigned(Integer.MAX_VALUE);
        if (timerId >= 0) {
            dependencies.vertx().cancelTimer(timerId);
            timerId = -1;
        }
    }
}
