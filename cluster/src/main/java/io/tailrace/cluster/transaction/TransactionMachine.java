// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.CoordinatorState;
import io.tailrace.cluster.coordinator.Growth;
import io.tailrace.cluster.coordinator.JournaledMap;
import io.tailrace.cluster.coordinator.TimerKey;
import io.tailrace.cluster.coordinator.Turn;
import io.tailrace.cluster.coordinator.UndoJournal;
import io.tailrace.cluster.transaction.Transaction.Standing;
import io.tailrace.cluster.transaction.Transaction.Succession;
import io.tailrace.cluster.transaction.TransactionAnswer.Begun;
import io.tailrace.cluster.transaction.TransactionAnswer.Done;
import io.tailrace.cluster.transaction.TransactionAnswer.Ended;
import io.tailrace.cluster.transaction.TransactionAnswer.Ending;
import io.tailrace.cluster.transaction.TransactionAnswer.Found;
import io.tailrace.cluster.transaction.TransactionRequest.Begin;
import io.tailrace.cluster.transaction.TransactionRequest.End;
import io.tailrace.cluster.transaction.TransactionRequest.Protocol.SharedEpoch;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogKey;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogValue;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of one {@code __transaction_state} partition, in both of Kafka's protocols. A producer has either one epoch
 * for all its transactions (KIP-98) or one for each (KIP-890). Each request names its protocol
 * ({@link TransactionRequest.Protocol}), so a producer may switch between transactions.
 *
 * <p><b>Ending a transaction.</b> A record in the log decides commit or abort, and the producer gets its response when that is
 * durable. Then the host takes the transaction ({@link TransactionRequest.TakeEnding}), writes a marker to each of its partitions
 * until all succeed, and reports back. Until then requests for the id get CONCURRENT_TRANSACTIONS, which clients retry.
 *
 * <p><b>Fencing.</b> Each new producer of an id gets an epoch above all earlier ones. An open transaction of an earlier producer
 * is aborted with an epoch between the two, so the partitions reject that producer as well. A transaction that exceeds its
 * timeout is aborted in the same way.
 */
public final class TransactionMachine
        implements CoordinatorState<TransactionRequest, TransactionAnswer, TransactionMachine.Decided> {

    /**
     * The callback value for the record that commits or aborts this transaction. Its markers may be written when that
     * record is durable.
     */
    public record Decided(String transactionalId) {}

    private record Timeout(String transactionalId) implements TimerKey {}

    private enum OwnTimer implements TimerKey {
        EXPIRE
    }

    /**
     * The estimated heap size of one transactional id, including its unreplicated state. {@code PARTITION_BYTES} is
     * added for each partition of its open transaction.
     */
    private static final int ID_BYTES = 280;

    private static final int PARTITION_BYTES = 100;

    /** Expiry pauses after this many ids, so that their tombstones never fill the heap. */
    private static final int EXPIRED_PER_STEP = 2_000;

    private static final long EXPIRY_PAUSE_MS = 1_000;

    /** A new coordinator leaves an open transaction at least this time. Kafka checks timeouts at this interval. */
    private static final long MIN_TIME_AFTER_LOAD_MS = 10_000;

    /** The minimum backoff before retrying an abort whose write has failed. */
    private static final long ABORT_BACKOFF_MS = 1_000;

    private final TransactionSettings rules;
    private final JournaledMap<String, Transaction> transactions;

    // The fields below are not stored in the log, and are lost when the coordinator changes.

    /**
     * Each producer's id and epoch before its last InitProducerId. A retry after a lost response carries them again.
     */
    private final Map<String, ProducerIdentity> before = new HashMap<>();

    private final Set<String> decided = new HashSet<>();
    private final StaleRequestFilter connections = new StaleRequestFilter();
    private final EarlyCommits earlyCommits = new EarlyCommits();
    private final WaitingAdds waiting = new WaitingAdds();
    private @Nullable Long taker;

    public TransactionMachine(TransactionSettings rules, UndoJournal journal) {
        this.rules = rules;
        this.transactions = new JournaledMap<>(
                journal,
                (id, it) -> ID_BYTES
                        + 2L * id.length()
                        + (long) PARTITION_BYTES * it.partitions().size());
    }

    /**
     * Only the first request of a new transactional id counts as growth, and so may be rejected when memory is short.
     * Requests of open transactions never are, because a transaction frees its memory when it ends.
     */
    @Override
    public Growth growth(TransactionRequest request) {
        return request instanceof Begin begin && !transactions.containsKey(begin.transactionalId())
                ? Growth.NEW_ENTRY
                : Growth.NONE;
    }

    @Override
    public void decide(TransactionRequest request, long ticket, Turn<TransactionAnswer, Decided> turn) {
        switch (request) {
            case Begin begin -> turn.reply(ticket, begin(begin, turn));
            case TransactionRequest.Add add -> add(add, ticket, turn);
            case TransactionRequest.Verify verify -> turn.reply(ticket, new Done(verify(verify)));
            case End end -> turn.reply(ticket, end(end, turn));
            case TransactionRequest.TakeEnding take -> take(take, ticket, turn);
            case TransactionRequest.MarkersWritten written ->
                turn.reply(ticket, new Done(onMarkersWritten(written, turn)));
            case TransactionRequest.Describe describe -> {
                Transaction known = transactions.get(describe.transactionalId());
                turn.reply(ticket, new Found(known == null ? List.of() : List.of(known)));
            }
            case TransactionRequest.ListAll all -> turn.reply(ticket, new Found(sorted(transactions.values())));
        }
    }

    private Begun begin(Begin request, Turn<TransactionAnswer, Decided> turn) {
        String id = request.transactionalId();
        Transaction known = transactions.get(id);
        connections.onTransactionBoundary(id, request.connectionId());
        if (known == null) {
            return begun(request, request.freshProducerId(), (short) 0, Succession.NONE, turn);
        }
        if (known.status().isEnding()) {
            return Begun.refused(Errors.CONCURRENT_TRANSACTIONS);
        }
        ProducerIdentity asked = new ProducerIdentity(request.producerId(), request.producerEpoch());
        boolean names = request.producerId() >= 0;
        boolean repeats = names && (asked.equals(before.get(id)) || usedUp(known, asked));
        boolean isCurrent = asked.equals(new ProducerIdentity(known.producerId(), known.producerEpoch()));
        // If a transaction is open under the new epoch, the producer has received the earlier response. A repeated
        // InitProducerId with the old epoch is then a delayed duplicate.
        boolean late = repeats && known.status() == TransactionStatus.ONGOING;
        if (names && !isCurrent && (late || !repeats)) {
            return Begun.refused(Errors.PRODUCER_FENCED);
        }
        if (!repeats) {
            before.remove(id);
        }
        if (isCurrent) {
            before.put(id, asked);
        }
        if (known.status() == TransactionStatus.ONGOING) {
            decide(known.fenced(turn.nowMs()), turn);
            return Begun.refused(Errors.CONCURRENT_TRANSACTIONS);
        }
        if (repeats) {
            return begun(request, known.producerId(), known.producerEpoch(), known.succession(), turn);
        }
        if (known.producerEpoch() < Transaction.LAST_EPOCH) {
            short next = (short) (known.producerEpoch() + 1);
            return begun(request, known.producerId(), next, Succession.NONE, turn);
        }
        Succession succession = isCurrent ? new Succession(known.producerId(), -1) : Succession.NONE;
        return begun(request, request.freshProducerId(), (short) 0, succession, turn);
    }

    private static Begun begun(
            Begin request, long producerId, short epoch, Succession succession, Turn<TransactionAnswer, Decided> turn) {
        if (producerId < 0) {
            return Begun.refused(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        }
        turn.persist(TransactionRecords.written(Transaction.begun(
                request.transactionalId(), producerId, epoch, request.timeoutMs(), succession, turn.nowMs())));
        return new Begun(Errors.NONE, producerId, epoch);
    }

    /**
     * Returns true if the request carries the previous producer id, whose epoch was exhausted. That happens when the
     * producer has missed the response with its new id.
     */
    private static boolean usedUp(Transaction known, ProducerIdentity asked) {
        return asked.producerId() != known.producerId()
                && known.standing(asked.producerId(), asked.producerEpoch()) == Standing.ONE_TRANSACTION_BEHIND;
    }

    /** Returns NONE if this producer is the current owner of the transactional id. */
    private static Errors identify(@Nullable Transaction known, long producerId, short producerEpoch) {
        if (known == null) {
            return Errors.INVALID_PRODUCER_ID_MAPPING;
        }
        return switch (known.standing(producerId, producerEpoch)) {
            case CURRENT -> Errors.NONE;
            case ONE_TRANSACTION_BEHIND, REPLACED -> Errors.PRODUCER_FENCED;
            case UNKNOWN -> Errors.INVALID_PRODUCER_ID_MAPPING;
        };
    }

    private void add(TransactionRequest.Add add, long ticket, Turn<TransactionAnswer, Decided> turn) {
        Transaction known = transactions.get(add.transactionalId());
        Errors refusal = identify(known, add.producerId(), add.producerEpoch());
        if (known == null || refusal != Errors.NONE) {
            turn.reply(ticket, new Done(refusal));
            return;
        }
        boolean timely = isTimely(known, add.protocol());
        if (known.status().isEnding() && timely && waiting.add(add, ticket)) {
            turn.setTimer(new WaitingAdds.WaitTimeout(known.transactionalId()), WaitingAdds.MAX_WAIT_MS);
        } else {
            turn.reply(ticket, new Done(add(add, known, timely, turn)));
        }
    }

    private Errors add(
            TransactionRequest.Add add, Transaction known, boolean timely, Turn<TransactionAnswer, Decided> turn) {
        if (known.status().isEnding()) {
            return Errors.CONCURRENT_TRANSACTIONS;
        }
        boolean goesOn = known.status() == TransactionStatus.ONGOING;
        if (goesOn && known.partitions().containsAll(add.partitions())) {
            return Errors.NONE;
        }
        if (!goesOn && !timely) {
            // A request that may be a delayed one must not begin a transaction, because nobody would end it.
            return Errors.CONCURRENT_TRANSACTIONS;
        }
        Transaction wider = known.with(add.partitions(), turn.nowMs());
        turn.persist(TransactionRecords.written(wider));
        if (!goesOn) {
            onTransactionBoundary(known, add.protocol());
            setTimeout(wider, wider.timeoutMs(), turn);
        }
        return Errors.NONE;
    }

    private Errors verify(TransactionRequest.Verify verify) {
        Transaction known = transactions.get(verify.transactionalId());
        Errors refusal = identify(known, verify.producerId(), verify.producerEpoch());
        if (known == null || refusal != Errors.NONE) {
            return refusal;
        }
        if (known.status().isEnding()) {
            return Errors.CONCURRENT_TRANSACTIONS;
        }
        return known.partitions().containsAll(verify.partitions()) ? Errors.NONE : Errors.INVALID_TXN_STATE;
    }

    private Ended end(End end, Turn<TransactionAnswer, Decided> turn) {
        Transaction known = transactions.get(end.transactionalId());
        if (known == null) {
            return Ended.refused(Errors.INVALID_PRODUCER_ID_MAPPING);
        }
        TransactionEnd decision = TransactionEnd.of(end, known, turn.nowMs());
        boolean timely = isTimely(known, end.protocol());
        Transaction next = decision.next();
        if (next == null) {
            return decision.commitsNothing() && earlyCommits.shouldRetry(end)
                    ? Ended.refused(Errors.CONCURRENT_TRANSACTIONS)
                    : decision.answer();
        }
        if (!timely) {
            return Ended.refused(Errors.CONCURRENT_TRANSACTIONS);
        }
        onTransactionBoundary(known, end.protocol());
        if (!(end.protocol() instanceof SharedEpoch)) {
            connections.epochRaised(known.transactionalId(), next.producerEpoch());
        }
        if (next.status().isEnding()) {
            decide(next, turn);
        } else {
            turn.persist(TransactionRecords.written(next));
        }
        return decision.answer();
    }

    private boolean isTimely(Transaction known, TransactionRequest.Protocol protocol) {
        return !(protocol instanceof SharedEpoch by)
                || connections.isCurrent(known.transactionalId(), known.producerEpoch(), by.connectionId());
    }

    /** Resets the detection of stale requests, because this request begins or ends a transaction. */
    private void onTransactionBoundary(Transaction known, TransactionRequest.Protocol protocol) {
        earlyCommits.forget(known.transactionalId());
        if (protocol instanceof SharedEpoch by) {
            connections.onTransactionBoundary(known.transactionalId(), by.connectionId());
        } else {
            connections.forget(known.transactionalId());
        }
    }

    private void decide(Transaction ending, Turn<TransactionAnswer, Decided> turn) {
        turn.persist(TransactionRecords.written(ending));
        turn.followUp(new Decided(ending.transactionalId()));
    }

    @Override
    public void onDurable(Decided followUp, Turn<TransactionAnswer, Decided> turn) {
        Transaction known = transactions.get(followUp.transactionalId());
        if (known == null || !known.status().isEnding()) {
            return;
        }
        decided.add(followUp.transactionalId());
        if (taker != null) {
            turn.replyNow(taker, new Ending(List.of(known)));
            taker = null;
        }
    }

    /**
     * Restarts the timeout of a transaction that is open again after a failed write. Its timer may have fired already,
     * and then nothing else would abort it.
     */
    @Override
    public void onRefused(Decided followUp, Errors error, Turn<TransactionAnswer, Decided> turn) {
        Transaction known = transactions.get(followUp.transactionalId());
        if (known != null && known.status() == TransactionStatus.ONGOING) {
            setTimeout(known, Math.max(ABORT_BACKOFF_MS, remainingMs(known, turn.nowMs())), turn);
        }
    }

    private void take(TransactionRequest.TakeEnding take, long ticket, Turn<TransactionAnswer, Decided> turn) {
        List<Transaction> free = new ArrayList<>();
        for (String id : decided) {
            Transaction known = transactions.get(id);
            if (known != null && !take.inProgress().contains(id)) {
                free.add(known);
            }
        }
        if (free.isEmpty()) {
            taker = ticket;
        } else {
            turn.replyNow(ticket, new Ending(sorted(free)));
        }
    }

    private Errors onMarkersWritten(TransactionRequest.MarkersWritten written, Turn<TransactionAnswer, Decided> turn) {
        Transaction known = transactions.get(written.transactionalId());
        if (known == null || known.producerId() != written.producerId()) {
            return Errors.INVALID_PRODUCER_ID_MAPPING;
        }
        if (known.producerEpoch() != written.producerEpoch()) {
            return Errors.PRODUCER_FENCED;
        }
        if (known.status().isEnding()) {
            decided.remove(written.transactionalId());
            if (!waiting.isAwaited(written.transactionalId())) {
                // This record may wait for a larger batch: if it is lost, the markers are simply written again.
                turn.allowLinger();
            }
            turn.persist(TransactionRecords.written(known.ended(turn.nowMs())));
            turn.cancelTimer(new WaitingAdds.WaitTimeout(written.transactionalId()));
            waiting.release(written.transactionalId()).forEach(it -> add(it.request(), it.ticket(), turn));
        }
        return Errors.NONE;
    }

    @Override
    public void apply(CoordinatorRecord record, long producerId) {
        if (record.key() instanceof TransactionLogKey key) {
            if (record.value() instanceof TransactionLogValue value) {
                transactions.put(key.transactionalId(), TransactionRecords.read(key.transactionalId(), value));
            } else {
                transactions.remove(key.transactionalId());
            }
        }
    }

    @Override
    public void onLoaded(Turn<TransactionAnswer, Decided> turn) {
        for (Transaction transaction : sorted(transactions.values())) {
            if (transaction.status() == TransactionStatus.ONGOING) {
                setTimeout(transaction, remainingMs(transaction, turn.nowMs()), turn);
            } else if (transaction.status().isEnding()) {
                decided.add(transaction.transactionalId());
            }
        }
        turn.setTimer(OwnTimer.EXPIRE, rules.expiryCheckMs());
    }

    /**
     * Starts the transaction's timeout. The timer is not cancelled when the transaction ends, because the log may still
     * reject the record that ends it.
     */
    private static void setTimeout(Transaction transaction, long afterMs, Turn<TransactionAnswer, Decided> turn) {
        turn.setTimer(new Timeout(transaction.transactionalId()), afterMs);
    }

    /**
     * Returns the time that is left to a loaded transaction. Its start comes from another wall clock, or from this one
     * before a step, so the result is bounded on both sides.
     */
    private static long remainingMs(Transaction transaction, long nowMs) {
        long leftMs = transaction.startMs() + transaction.timeoutMs() - nowMs;
        return Math.min(transaction.timeoutMs(), Math.max(MIN_TIME_AFTER_LOAD_MS, leftMs));
    }

    @Override
    public void onTimer(TimerKey timer, Turn<TransactionAnswer, Decided> turn) {
        if (timer instanceof Timeout timeout) {
            Transaction known = transactions.get(timeout.transactionalId());
            if (known != null && known.status() == TransactionStatus.ONGOING) {
                before.remove(known.transactionalId());
                connections.forget(known.transactionalId());
                decide(known.fenced(turn.nowMs()), turn);
            }
        } else if (timer instanceof WaitingAdds.WaitTimeout expired) {
            waiting.release(expired.transactionalId())
                    .forEach(it -> turn.replyNow(it.ticket(), new Done(Errors.CONCURRENT_TRANSACTIONS)));
        } else if (timer == OwnTimer.EXPIRE) {
            turn.setTimer(OwnTimer.EXPIRE, expire(turn) ? rules.expiryCheckMs() : EXPIRY_PAUSE_MS);
        }
    }

    /** Removes a limited number of expired transactional ids. Returns false if more may remain. */
    private boolean expire(Turn<TransactionAnswer, Decided> turn) {
        int expired = 0;
        for (Transaction transaction : sorted(transactions.values())) {
            boolean idle = transaction.status() != TransactionStatus.ONGOING
                    && !transaction.status().isEnding();
            if (idle && turn.nowMs() - transaction.updatedMs() >= rules.idExpirationMs()) {
                before.remove(transaction.transactionalId());
                connections.forget(transaction.transactionalId());
                earlyCommits.forget(transaction.transactionalId());
                turn.persist(TransactionRecords.forgotten(transaction.transactionalId()));
                turn.divide();
                if (++expired == EXPIRED_PER_STEP) {
                    return false;
                }
            }
        }
        return true;
    }

    private static List<Transaction> sorted(Collection<Transaction> transactions) {
        return transactions.stream()
                .sorted(Comparator.comparing(Transaction::transactionalId))
                .toList();
    }

    /** Prints the replicated state in sorted order, so that tests can compare two machines. */
    @Override
    public String toString() {
        return sorted(transactions.values()).toString();
    }
}
