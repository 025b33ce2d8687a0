// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the coordinator of one partition over a log in memory and a clock that is moved by hand. Writes become durable at once unless {@link
 * #holdWrites} says otherwise.
 *
 * @param <Q> requests
 * @param <A> answers
 * @param <F> follow-ups
 */
public abstract class CoordinatorHarness<Q, A, F> {

    private static final int EPOCH = 1;

    private final CoordinatorRecordCodec codec;
    private final List<CoordinatorEvent.Entry> log = new ArrayList<>();
    private final List<CoordinatorRecord> written = new ArrayList<>();
    private final List<ApiMessage> tooLarge = new ArrayList<>();
    private final Map<Long, Object> answers = new HashMap<>();
    private final ArrayDeque<CoordinatorEffect.Append<A>> appends = new ArrayDeque<>();
    private final PartitionCoordinator<Q, A, F> coordinator;
    private long nowMs;
    private long clockStepMs;
    private long wakeAtMs = Long.MAX_VALUE;
    private long ticket;
    private boolean holding;
    private int loads;
    private int writes;

    protected CoordinatorHarness(
            CoordinatorRecordCodec codec,
            Function<UndoJournal, ? extends CoordinatorState<Q, A, F>> machines,
            List<CoordinatorEvent.Entry> log,
            long nowMs) {
        this.codec = codec;
        this.nowMs = nowMs;
        this.log.addAll(log);
        this.coordinator = new PartitionCoordinator<>(PartitionCoordinator.Limits.DEFAULT, codec, machines);
        feed(new CoordinatorEvent.Elected<>(EPOCH));
    }

    /** A second coordinator that replays this log. */
    protected abstract CoordinatorHarness<Q, A, F> over(List<CoordinatorEvent.Entry> log, long nowMs);

    /** The replicated state, in an order that does not depend on how it came about. */
    public abstract String replicated();

    /** A second coordinator that replays the log of this one, as after a change of leader. */
    public CoordinatorHarness<Q, A, F> successor() {
        return over(log, nowMs);
    }

    /** A successor whose system clock is ahead by the given time. */
    public CoordinatorHarness<Q, A, F> successor(long aheadMs) {
        return over(log, nowMs + aheadMs);
    }

    // Actions for tests.

    public long send(Q request) {
        long mine = ++ticket;
        feed(new CoordinatorEvent.Requested<>(mine, request));
        return mine;
    }

    /** Sends, and returns the answer that comes at once. */
    public <B extends A> B ask(Q request, Class<B> kind) {
        return kind.cast(Objects.requireNonNull(answer(send(request)), "no answer yet to " + request));
    }

    /** Sends a request, fails its write, and returns the error in the response. */
    public Errors askInVain(Q request, Errors appendError) {
        holdWrites(true);
        long mine = send(request);
        failNext(appendError, false);
        holdWrites(false);
        return (Errors) Objects.requireNonNull(answers.remove(mine), "not refused");
    }

    /** The answer to a request that was sent, once; empty while there is none. */
    @SuppressWarnings("unchecked") // any reply but a refusal is an answer
    public Optional<A> poll(long of) {
        Object answer = answers.remove(of);
        if (answer instanceof Errors refused) {
            throw new AssertionError("refused: " + refused);
        }
        return Optional.ofNullable((A) answer);
    }

    /** An answer, or {@link Errors} if the runtime refused; null while there is none. */
    public @Nullable Object answer(long of) {
        return answers.get(of);
    }

    public <B extends A> B answer(long of, Class<B> kind) {
        return kind.cast(Objects.requireNonNull(answer(of), "no answer yet"));
    }

    public void holdWrites(boolean hold) {
        holding = hold;
        if (!hold) {
            while (!appends.isEmpty()) {
                commitNext();
            }
        }
    }

    public int heldWrites() {
        return appends.size();
    }

    public void commitNext() {
        var append = appends.remove();
        writes++;
        store(append.batch());
        feed(new CoordinatorEvent.Committed<>(append.batchId()));
    }

    /** Fails the append under way; {@code lands} if the records are in the log all the same. */
    public void failNext(Errors error, boolean lands) {
        var append = appends.remove();
        if (lands) {
            store(append.batch());
        }
        feed(new CoordinatorEvent.AppendFailed<>(append.batchId(), error));
    }

    public void advance(long ms) {
        long targetMs = nowMs + ms;
        while (wakeAtMs <= targetMs) {
            nowMs = Math.max(nowMs, wakeAtMs);
            wakeAtMs = Long.MAX_VALUE;
            feed(new CoordinatorEvent.Woken<>());
        }
        nowMs = targetMs;
    }

    /** The system clock steps, forward or back. The steady clock of timers does not. */
    public void stepClock(long ms) {
        clockStepMs += ms;
        feed(new CoordinatorEvent.Woken<>());
    }

    public long nowMs() {
        return nowMs;
    }

    /** How many batches the log has taken. */
    public int writes() {
        return writes;
    }

    public int loads() {
        return loads;
    }

    public List<CoordinatorRecord> written() {
        return written;
    }

    public PartitionCoordinator<Q, A, F> coordinator() {
        return coordinator;
    }

    /** Returns a key of each write that was rejected for its size. */
    public List<ApiMessage> tooLarge() {
        return tooLarge;
    }

    protected Object state() {
        return Objects.requireNonNull(coordinator.state());
    }

    public boolean isOpen(long of) {
        return !answers.containsKey(of);
    }

    /** The replicated state that another node would build from the log. */
    public String replayed() {
        return successor().replicated();
    }

    /** As {@link #replayed}, when compaction has left the last record of each key, and no tombstone. */
    public String replayedCompacted() {
        Map<ApiMessage, CoordinatorEvent.Entry> last = new LinkedHashMap<>();
        for (CoordinatorEvent.Entry entry : log) {
            CoordinatorRecord record = ((CoordinatorEvent.Stored) entry).record();
            last.remove(record.key());
            if (record.value() != null) {
                last.put(record.key(), entry);
            }
        }
        return over(List.copyOf(last.values()), nowMs).replicated();
    }

    private void feed(CoordinatorEvent<Q> event) {
        for (CoordinatorEffect<A> effect : coordinator.step(event, nowMs, nowMs + clockStepMs)) {
            switch (effect) {
                case CoordinatorEffect.Reply<A> reply -> put(reply.ticket(), reply.answer());
                case CoordinatorEffect.Refuse<A> refuse -> put(refuse.ticket(), refuse.error());
                case CoordinatorEffect.WakeAt<A> wake -> wakeAtMs = wake.atMs();
                case CoordinatorEffect.Append<A> append -> appends.add(append);
                case CoordinatorEffect.TooLarge<A> rejected -> tooLarge.add(rejected.key());
                case CoordinatorEffect.Load<A> load -> {
                    loads++;
                    appends.clear();
                    wakeAtMs = Long.MAX_VALUE;
                    feed(new CoordinatorEvent.Replayed<>(load.loadId(), log));
                    feed(new CoordinatorEvent.LoadFinished<>(load.loadId()));
                }
            }
        }
        while (!holding && !appends.isEmpty()) {
            commitNext();
        }
    }

    private void put(long of, Object answer) {
        if (answers.put(of, answer) != null) {
            throw new AssertionError("answered twice: " + of);
        }
    }

    /** Through the bytes, as a real log would. */
    private void store(Batch batch) {
        switch (batch) {
            case Batch.Marker marker ->
                log.add(new CoordinatorEvent.Marked(marker.producerId(), marker.producerEpoch(), marker.committed()));
            case Batch.Records records ->
                records.records().forEach(record -> {
                    byte[] value = record.value();
                    CoordinatorRecord read = codec.decode(
                                    ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value))
                            .orElseThrow();
                    written.add(read);
                    log.add(new CoordinatorEvent.Stored(read, records.producerId()));
                });
        }
    }
}
