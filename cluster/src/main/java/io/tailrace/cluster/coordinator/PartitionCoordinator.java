// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import io.tailrace.cluster.machine.Machine;
import io.tailrace.protocol.record.BatchLayout;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * One partition of a coordinator topic as a replicated state machine.
 *
 * <p><b>Writes.</b> A request produces records. Each is applied to the state at once, so the next request sees it, and is queued
 * for the log. One append is in flight at a time; later records go out together in the next (group commit without a timer). A
 * response waits until all earlier records are below the high watermark. So no response, not even to a read, shows state that
 * could be undone.
 *
 * <p><b>Failed writes.</b> If the error proves that nothing was written, the {@link UndoJournal} undoes the batch and all later
 * ones, and the waiting requests get the error. If the outcome is unknown (a timeout, a lost leader), the state is discarded and
 * reloaded from the log. Kafka keeps versioned collections for every offset in flight instead. With one append in flight an undo
 * journal is enough, and costs reads nothing. Applying records only after the write would limit a group to one step per round
 * trip.
 *
 * <pre>
 *   state     entered by                         requests are answered
 *   Absent    start, Resigned                    NOT_COORDINATOR
 *   Loading   Elected, an append of unknown fate COORDINATOR_LOAD_IN_PROGRESS
 *   Active    LoadFinished                       by the {@link CoordinatorState}
 *   Broken    LoadFailed; loads again by timer   COORDINATOR_LOAD_IN_PROGRESS
 * </pre>
 *
 * <p><b>Limits.</b> Queued bytes and open requests are limited. Further requests get COORDINATOR_LOAD_IN_PROGRESS, which every
 * client retries here after a pause.
 *
 * @param <Q> requests
 * @param <A> answers
 * @param <F> follow-ups
 */
public final class PartitionCoordinator<Q, A, F> implements Machine<CoordinatorEvent<Q>, CoordinatorEffect<A>> {

    /**
     * The limits of one coordinator partition.
     *
     * @param maxBatchBytes the maximum size of an append that combines several requests; also limits a single request
     *     until {@link #setMaxMessageBytes} is called
     * @param maxQueuedBytes the maximum size of the records that wait behind the append in flight
     * @param maxOpenRequests the maximum number of unanswered requests
     * @param reloadDelayMs the pause after a failed load
     */
    public record Limits(int maxBatchBytes, long maxQueuedBytes, int maxOpenRequests, long reloadDelayMs) {
        public static final Limits DEFAULT = new Limits(1_000_000, 64L << 20, 100_000, 100);
    }

    /** How long records linger for a larger batch if no request waits for them. */
    private static final long LINGER_MS = 100;

    enum Phase {
        ABSENT,
        LOADING,
        ACTIVE,
        BROKEN
    }

    private final Limits limits;
    private final CoordinatorRecordCodec codec;
    private final Function<UndoJournal, ? extends CoordinatorState<Q, A, F>> newState;

    private Phase phase = Phase.ABSENT;
    private int leaderEpoch = -1;
    private long loadId;
    private long reloadAtMs = Long.MAX_VALUE;
    private long wakeAtMs = Long.MAX_VALUE;
    private long systemAheadMs;
    private int maxWriteBytes;
    private @Nullable CoordinatorState<Q, A, F> state;
    private UndoJournal journal = new UndoJournal();
    private Timers timers = new Timers();
    private WriteQueue<A, F> queue;
    private final Set<Long> openTickets = new HashSet<>();

    public PartitionCoordinator(
            Limits limits,
            CoordinatorRecordCodec codec,
            Function<UndoJournal, ? extends CoordinatorState<Q, A, F>> newState) {
        this.limits = limits;
        this.maxWriteBytes = limits.maxBatchBytes();
        this.codec = codec;
        this.newState = newState;
        this.queue = new WriteQueue<>(0);
    }

    /** Returns true if the partition is loaded and serves requests. */
    public boolean active() {
        return phase == Phase.ACTIVE;
    }

    /** Returns the state, for metrics and tests; null unless loading or active. */
    public @Nullable CoordinatorState<Q, A, F> state() {
        return state;
    }

    /** Makes later writes follow the topic's {@code max.message.bytes}. */
    public void setMaxMessageBytes(int bytes) {
        maxWriteBytes = bytes - BatchLayout.HEADER_BYTES;
    }

    /** Returns the estimated heap of the state; 0 if none is loaded. */
    public long heapBytes() {
        return journal.heapBytes() + (state == null ? 0 : state.softBytes());
    }

    /**
     * Returns whether this request would create a new group, transactional id or share partition, enlarge an existing
     * one, or neither.
     */
    public Growth growth(Q request) {
        return phase == Phase.ACTIVE && state != null ? state.growth(request) : Growth.NONE;
    }

    /** Returns the number of unanswered requests. */
    public int openRequests() {
        return openTickets.size();
    }

    /**
     * Handles an event like {@link #step(CoordinatorEvent, long)}, but with two clocks. Timestamps in records use the
     * system clock. Timers use only the monotonic clock, so that a jump of the system clock does not expire the
     * sessions of members.
     */
    public List<CoordinatorEffect<A>> step(CoordinatorEvent<Q> event, long steadyMs, long systemMs) {
        systemAheadMs = systemMs - steadyMs;
        return step(event, steadyMs);
    }

    @Override
    public List<CoordinatorEffect<A>> step(CoordinatorEvent<Q> event, long nowMs) {
        List<CoordinatorEffect<A>> effects = new ArrayList<>();
        switch (event) {
            case CoordinatorEvent.Elected<Q> elected -> onElected(elected.leaderEpoch(), effects);
            case CoordinatorEvent.Resigned<Q> resigned -> onResigned(resigned.leaderEpoch(), effects);
            case CoordinatorEvent.Replayed<Q> replayed -> onReplayed(replayed);
            case CoordinatorEvent.LoadFinished<Q> finished -> onLoadFinished(finished.loadId(), nowMs, effects);
            case CoordinatorEvent.LoadFailed<Q> failed -> onLoadFailed(failed.loadId(), nowMs);
            case CoordinatorEvent.Requested<Q> requested -> onRequested(requested, nowMs, effects);
            case CoordinatorEvent.Abandoned<Q> abandoned -> openTickets.remove(abandoned.ticket());
            case CoordinatorEvent.Committed<Q> committed -> onCommitted(committed.batchId(), nowMs, effects);
            case CoordinatorEvent.AppendFailed<Q> failed ->
                onAppendFailed(failed.batchId(), failed.error(), nowMs, effects);
            case CoordinatorEvent.Woken<Q> woken -> onWoken(nowMs, effects);
        }
        flush(nowMs, effects);
        scheduleWake(nowMs, effects);
        return effects;
    }

    private void onElected(int epoch, List<CoordinatorEffect<A>> effects) {
        if (epoch <= leaderEpoch) {
            return;
        }
        refuseAll(Errors.NOT_COORDINATOR, effects);
        leaderEpoch = epoch;
        load(effects);
    }

    private void onResigned(int epoch, List<CoordinatorEffect<A>> effects) {
        if (epoch < leaderEpoch || phase == Phase.ABSENT) {
            return;
        }
        leaderEpoch = epoch;
        refuseAll(Errors.NOT_COORDINATOR, effects);
        phase = Phase.ABSENT;
        forgetState();
    }

    private void load(List<CoordinatorEffect<A>> effects) {
        forgetState();
        phase = Phase.LOADING;
        state = newState.apply(journal);
        effects.add(new CoordinatorEffect.Load<>(++loadId, leaderEpoch));
    }

    private void forgetState() {
        state = null;
        journal = new UndoJournal();
        timers = new Timers();
        queue = new WriteQueue<>(queue.nextBatchId());
        reloadAtMs = Long.MAX_VALUE;
        wakeAtMs = Long.MAX_VALUE;
        loadId++;
    }

    private void onReplayed(CoordinatorEvent.Replayed<Q> replayed) {
        if (phase != Phase.LOADING || replayed.loadId() != loadId || state == null) {
            return;
        }
        for (CoordinatorEvent.Entry entry : replayed.entries()) {
            switch (entry) {
                case CoordinatorEvent.Stored stored -> state.apply(stored.record(), stored.producerId());
                case CoordinatorEvent.Marked marked ->
                    state.applyMarker(marked.producerId(), marked.producerEpoch(), marked.committed());
            }
        }
    }

    private void onLoadFinished(long id, long nowMs, List<CoordinatorEffect<A>> effects) {
        if (phase == Phase.LOADING && id == loadId) {
            phase = Phase.ACTIVE;
            journal.startRecording();
            turn(nowMs, effects, CoordinatorState::onLoaded);
        }
    }

    private void onLoadFailed(long id, long nowMs) {
        if (phase == Phase.LOADING && id == loadId) {
            forgetState();
            phase = Phase.BROKEN;
            reloadAtMs = nowMs + limits.reloadDelayMs();
        }
    }

    private void onRequested(CoordinatorEvent.Requested<Q> requested, long nowMs, List<CoordinatorEffect<A>> effects) {
        long ticket = requested.ticket();
        Errors refusal = refusal();
        if (refusal != Errors.NONE) {
            effects.add(new CoordinatorEffect.Refuse<>(ticket, refusal));
            return;
        }
        openTickets.add(ticket);
        turn(nowMs, effects, (coordinator, turn) -> coordinator.decide(requested.request(), ticket, turn));
    }

    private Errors refusal() {
        return switch (phase) {
            case ABSENT -> Errors.NOT_COORDINATOR;
            case LOADING, BROKEN -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            case ACTIVE ->
                queue.queuedBytes() > limits.maxQueuedBytes() || openTickets.size() >= limits.maxOpenRequests()
                        ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                        : Errors.NONE;
        };
    }

    private void onCommitted(long batchId, long nowMs, List<CoordinatorEffect<A>> effects) {
        WriteQueue.Unit<A, F> unit = queue.settle(batchId);
        if (unit == null) {
            return;
        }
        journal.forgetBefore(unit.journalEnd());
        unit.replies().forEach(reply -> answer(reply, effects));
        for (F followUp : unit.followUps()) {
            turn(nowMs, effects, (coordinator, turn) -> coordinator.onDurable(followUp, turn));
        }
    }

    private void onAppendFailed(long batchId, Errors error, long nowMs, List<CoordinatorEffect<A>> effects) {
        WriteQueue.Unit<A, F> unit = queue.settle(batchId);
        if (unit == null) {
            return;
        }
        boolean concernsWriter = AppendErrors.concernsOneProducer(error);
        if (concernsWriter && !unit.replies().isEmpty()) {
            long writer = unit.replies().getFirst().ticket();
            if (openTickets.remove(writer)) {
                effects.add(new CoordinatorEffect.Refuse<>(writer, error));
            }
        }
        Errors clientError = concernsWriter ? Errors.COORDINATOR_LOAD_IN_PROGRESS : AppendErrors.forClient(error);
        if (!AppendErrors.provesNothingWritten(error)) {
            refuseAll(clientError, effects);
            load(effects);
            return;
        }
        List<F> followUps = new ArrayList<>(unit.followUps());
        queue.drain().forEach(later -> followUps.addAll(later.followUps()));
        journal.rollBackTo(unit.journalStart());
        // Fail all waiting requests, because they may depend on the state that was just rolled back.
        refuseAll(clientError, effects);
        followUps.forEach(followUp ->
                turn(nowMs, effects, (coordinator, turn) -> coordinator.onRefused(followUp, clientError, turn)));
    }

    private void onWoken(long nowMs, List<CoordinatorEffect<A>> effects) {
        wakeAtMs = Long.MAX_VALUE;
        if (phase == Phase.BROKEN && nowMs >= reloadAtMs) {
            load(effects);
            return;
        }
        while (phase == Phase.ACTIVE) {
            TimerKey due = timers.pollDue(nowMs);
            if (due == null) {
                return;
            }
            turn(nowMs, effects, (coordinator, turn) -> coordinator.onTimer(due, turn));
        }
    }

    private void refuseAll(Errors error, List<CoordinatorEffect<A>> effects) {
        // Fail the requests in the order of their ids, so that runs are deterministic.
        new TreeSet<>(openTickets).forEach(ticket -> effects.add(new CoordinatorEffect.Refuse<>(ticket, error)));
        openTickets.clear();
    }

    private void answer(WriteQueue.HeldReply<A> reply, List<CoordinatorEffect<A>> effects) {
        if (openTickets.remove(reply.ticket())) {
            effects.add(new CoordinatorEffect.Reply<>(reply.ticket(), reply.answer()));
        }
    }

    private interface Step<Q, A, F> {
        void run(CoordinatorState<Q, A, F> state, Turn<A, F> turn);
    }

    private void turn(long nowMs, List<CoordinatorEffect<A>> effects, Step<Q, A, F> step) {
        if (phase != Phase.ACTIVE || state == null) {
            return;
        }
        OpenTurn turn = new OpenTurn(state, nowMs, effects);
        step.run(state, turn);
        turn.close();
    }

    private void flush(long nowMs, List<CoordinatorEffect<A>> effects) {
        WriteQueue.Unit<A, F> next = queue.startNext(nowMs);
        if (next != null) {
            effects.add(new CoordinatorEffect.Append<>(next.id(), leaderEpoch, next.batch()));
        }
    }

    private void scheduleWake(long nowMs, List<CoordinatorEffect<A>> effects) {
        long next = Math.max(nowMs, Math.min(Math.min(reloadAtMs, queue.wakeAtMs()), timers.nextWakeMs()));
        if (next < wakeAtMs && next != Long.MAX_VALUE) {
            wakeAtMs = next;
            effects.add(new CoordinatorEffect.WakeAt<>(next));
        }
    }

    /**
     * The {@link Turn} that the state gets while it handles one event. It collects the records, replies and follow-ups,
     * and passes them to the write queue together when it is closed.
     */
    private final class OpenTurn implements Turn<A, F> {

        private final CoordinatorState<Q, A, F> owner;
        private final long steadyMs;
        private final List<CoordinatorEffect<A>> effects;
        private final List<EncodedRecord> records = new ArrayList<>();
        private final List<WriteQueue.HeldReply<A>> replies = new ArrayList<>();
        private final List<F> followUps = new ArrayList<>();
        private long producerId = Batch.NO_PRODUCER_ID;
        private short producerEpoch = Batch.NO_PRODUCER_EPOCH;
        private long journalStart = journal.mark();
        private @Nullable ApiMessage lastKey;
        private boolean mayLinger;

        OpenTurn(CoordinatorState<Q, A, F> owner, long steadyMs, List<CoordinatorEffect<A>> effects) {
            this.owner = owner;
            this.steadyMs = steadyMs;
            this.effects = effects;
        }

        @Override
        public long nowMs() {
            return steadyMs + systemAheadMs;
        }

        @Override
        public long steadyMs() {
            return steadyMs;
        }

        @Override
        public void persist(CoordinatorRecord record) {
            persistTransactional(Batch.NO_PRODUCER_ID, Batch.NO_PRODUCER_EPOCH, record);
        }

        @Override
        public void persistTransactional(long producer, short epoch, CoordinatorRecord record) {
            if (producer != producerId) {
                divide();
                producerId = producer;
                producerEpoch = epoch;
            }
            records.add(codec.encode(record));
            lastKey = record.key();
            owner.apply(record, producer);
        }

        @Override
        public void allowLinger() {
            mayLinger = true;
        }

        @Override
        public void writeMarker(long producer, short epoch, int coordinatorEpoch, boolean committed) {
            divide();
            owner.applyMarker(producer, epoch, committed);
            queue.addMarker(
                    new Batch.Marker(producer, epoch, coordinatorEpoch, nowMs(), committed),
                    journalStart,
                    journal.mark());
            journalStart = journal.mark();
        }

        @Override
        public void divide() {
            if (records.isEmpty()) {
                return;
            }
            Batch.Records batch = new Batch.Records(producerId, producerEpoch, nowMs(), records);
            if (batch.sizeBytes() <= maxWriteBytes) {
                long lingerUntilMs = mayLinger ? steadyMs + LINGER_MS : WriteQueue.AT_ONCE;
                queue.addRecords(
                        batch,
                        Math.min(maxWriteBytes, limits.maxBatchBytes()),
                        journalStart,
                        journal.mark(),
                        lingerUntilMs);
                queue.holdLast(replies, followUps);
            } else {
                effects.add(new CoordinatorEffect.TooLarge<>(Objects.requireNonNull(lastKey), batch.sizeBytes()));
                refuseOversize();
            }
            records.clear();
            replies.clear();
            followUps.clear();
            journalStart = journal.mark();
        }

        private void refuseOversize() {
            journal.rollBackTo(journalStart);
            for (WriteQueue.HeldReply<A> reply : replies) {
                refuse(reply.ticket(), Errors.UNKNOWN_SERVER_ERROR);
            }
            for (F followUp : List.copyOf(followUps)) {
                turn(
                        steadyMs,
                        effects,
                        (coordinator, turn) -> coordinator.onRefused(followUp, Errors.UNKNOWN_SERVER_ERROR, turn));
            }
        }

        @Override
        public void reply(long ticket, A answer) {
            replies.add(new WriteQueue.HeldReply<>(ticket, answer));
        }

        @Override
        public void replyNow(long ticket, A answer) {
            answer(new WriteQueue.HeldReply<>(ticket, answer), effects);
        }

        @Override
        public void refuse(long ticket, Errors error) {
            if (openTickets.remove(ticket)) {
                effects.add(new CoordinatorEffect.Refuse<>(ticket, error));
            }
        }

        @Override
        public void followUp(F followUp) {
            followUps.add(followUp);
        }

        @Override
        public void setTimer(TimerKey key, long afterMs) {
            timers.set(key, steadyMs + afterMs);
        }

        @Override
        public void cancelTimer(TimerKey key) {
            timers.cancel(key);
        }

        void close() {
            divide();
            if (replies.isEmpty() && followUps.isEmpty()) {
                return;
            }
            if (queue.idle()) {
                replies.forEach(reply -> answer(reply, effects));
                followUps.forEach(followUp ->
                        turn(steadyMs, effects, (coordinator, turn) -> coordinator.onDurable(followUp, turn)));
            } else {
                queue.holdLast(replies, followUps);
                queue.stopLingering();
            }
        }
    }
}
