// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.GroupProtocol.Seat;
import io.tailrace.client.PartitionQueue.Identity;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of one transactional id to its coordinator. It uses the first protocol of transactions (KIP-98), which all
 * brokers support. It runs only on the client's context.
 */
final class TransactionSession implements Identities {

    private static final int ADD_PARTITIONS_VERSION = 3;
    private static final int ADD_OFFSETS_VERSION = 3;
    private static final int END_VERSION = 4;
    private static final Duration OFFSETS = Duration.ofSeconds(10);
    private static final Identity NOBODY = new Identity(-1, (short) -1);

    private final Vertx vertx;
    private final Brokers brokers;
    private final String id;
    private final boolean isShared;
    private final Duration timeout;
    private @Nullable Future<Identity> identity;
    private @Nullable Identity last;
    private @Nullable ProducerFencedException fenced;
    private @Nullable Throwable lost;

    /** Part of the open transaction, or about to be. */
    private final Map<TopicPartition, Promise<Identity>> added = new HashMap<>();

    private boolean hasOffsets;

    /** To be part of it with the next request. */
    private final Set<TopicPartition> coming = new HashSet<>();

    /**
     * @param isShared whether other producers may use the id too, such as a restarted program; the newest one wins
     * @param timeout after which the coordinator aborts a transaction by itself
     */
    TransactionSession(Vertx vertx, Brokers brokers, String id, boolean isShared, Duration timeout) {
        this.vertx = vertx;
        this.brokers = brokers;
        this.id = id;
        this.isShared = isShared;
        this.timeout = timeout;
    }

    @Override
    public String transactionalId() {
        return id;
    }

    /** Ready for a transaction. Aborts one that was left open, by this program or by another with the same id. */
    Future<Identity> ready() {
        if (identity == null || identity.failed()) {
            identity = begin();
        }
        return identity;
    }

    private Future<Identity> begin() {
        if (fenced != null) {
            return Future.failedFuture(fenced);
        }
        Identity known = isShared && last != null ? last : NOBODY;
        // Some brokers cannot check whether this producer is still the newest.
        return begin(known)
                .recover(failure ->
                        failure instanceof UnsupportedVersionException ? begin(NOBODY) : Future.failedFuture(failure))
                .map(answer -> {
                    last = new Identity(answer.producerId(), answer.producerEpoch());
                    return last;
                });
    }

    private Future<InitProducerIdResponseData> begin(Identity known) {
        return ask(
                new InitProducerIdRequestData()
                        .setTransactionalId(id)
                        .setTransactionTimeoutMs(Math.toIntExact(timeout.toMillis()))
                        .setProducerId(known.producerId())
                        .setProducerEpoch(known.epoch()),
                Idempotence.INIT_PRODUCER_ID_VERSION,
                InitProducerIdResponseData::errorCode);
    }

    /** Adds the partition to the transaction, with all others that are asked for in this turn. */
    @Override
    public Future<Identity> of(TopicPartition partition) {
        if (lost != null) {
            return Future.failedFuture(lost);
        }
        Promise<Identity> known = added.get(partition);
        if (known == null) {
            known = Promise.promise();
            added.put(partition, known);
            if (coming.isEmpty()) {
                vertx.runOnContext(go -> add());
            }
            coming.add(partition);
        }
        return known.future();
    }

    private void add() {
        Map<TopicPartition, Promise<Identity>> now = new HashMap<>(added);
        now.keySet().retainAll(coming);
        coming.clear();
        if (now.isEmpty()) {
            return; // the transaction has ended meanwhile
        }
        ready().compose(mine -> this.<AddPartitionsToTxnResponseData>ask(
                                request(mine, now.keySet()), ADD_PARTITIONS_VERSION, TransactionSession::error)
                        .map(done -> mine))
                .onComplete(done -> now.values().forEach(waiting -> waiting.handle(done)));
    }

    private AddPartitionsToTxnRequestData request(Identity mine, Set<TopicPartition> partitions) {
        AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(id)
                .setV3AndBelowProducerId(mine.producerId())
                .setV3AndBelowProducerEpoch(mine.epoch());
        for (TopicPartition partition : partitions) {
            AddPartitionsToTxnTopic topic = request.v3AndBelowTopics().find(partition.topic());
            if (topic == null) {
                topic = new AddPartitionsToTxnTopic().setName(partition.topic());
                request.v3AndBelowTopics().add(topic);
            }
            topic.partitions().add(partition.partition());
        }
        return request;
    }

    /** Of the partitions that are refused only some say why. */
    private static short error(AddPartitionsToTxnResponseData answer) {
        short found = Errors.NONE.code();
        for (var topic : answer.resultsByTopicV3AndBelow()) {
            for (var partition : topic.resultsByPartition()) {
                short error = partition.partitionErrorCode();
                if (error != Errors.NONE.code()
                        && (found == Errors.NONE.code() || found == Errors.OPERATION_NOT_ATTEMPTED.code())) {
                    found = error;
                }
            }
        }
        return found;
    }

    /** Whatever the group commits with this identity is part of the transaction. */
    Future<Identity> addOffsets(String group) {
        hasOffsets = true;
        return ready().compose(mine -> this.<AddOffsetsToTxnResponseData>ask(
                        new AddOffsetsToTxnRequestData()
                                .setTransactionalId(id)
                                .setProducerId(mine.producerId())
                                .setProducerEpoch(mine.epoch())
                                .setGroupId(group),
                        ADD_OFFSETS_VERSION,
                        AddOffsetsToTxnResponseData::errorCode)
                .map(done -> mine));
    }

    /** Commits offsets that belong to no member of this client. */
    Future<Void> commitOffsets(ConsumerGroupMetadata group, Map<TopicPartition, Long> offsets) {
        Seat seat = group.memberId().isEmpty()
                ? Seat.NONE
                : new Seat(
                        group.memberId(),
                        group.generationId(),
                        group.groupInstanceId().orElse(null),
                        false);
        GroupCommits commits = new GroupCommits(brokers, group.groupId(), Start.earliest(), partition -> false);
        return addOffsets(group.groupId())
                .compose(writer -> brokers.patiently(OFFSETS, () -> commits.commit(id, writer, offsets, seat)));
    }

    /** Whether the coordinator knows of an open transaction, or may. */
    boolean hasBegun() {
        return hasOffsets || !added.isEmpty();
    }

    Future<Void> commit() {
        if (!hasBegun()) {
            return Future.succeededFuture();
        }
        return end(true).map(done -> {
            isOver();
            return null;
        });
    }

    private Future<EndTxnResponseData> end(boolean isCommitted) {
        return ready().compose(mine -> ask(
                new EndTxnRequestData()
                        .setTransactionalId(id)
                        .setProducerId(mine.producerId())
                        .setProducerEpoch(mine.epoch())
                        .setCommitted(isCommitted),
                END_VERSION,
                EndTxnResponseData::errorCode));
    }

    /**
     * Aborts with a new epoch: nothing that is still on its way can get into the log later, and the next writer may number its records from 0 without brokers taking them for duplicates.
     */
    Future<Void> abort() {
        boolean wasEmpty = !hasBegun();
        isOver();
        if (fenced != null) {
            return Future.succeededFuture(); // the producer that fenced this one has aborted the transaction
        }
        if (wasEmpty) {
            identity = null; // the next transaction gets the epoch
            return Future.succeededFuture();
        }
        // Kafka fences a producer that restarts with its old identity, unless its transaction has ended before.
        identity = isShared ? end(false).transform(ended -> begin()) : begin();
        return identity.mapEmpty();
    }

    private void isOver() {
        added.clear();
        coming.clear();
        hasOffsets = false;
        lost = null;
    }

    @Override
    public void renounce(Throwable cause) {
        lost = cause;
    }

    private <R extends ApiMessage> Future<R> ask(ApiMessage request, int version, ToIntFunction<R> errorCode) {
        return brokers.patiently(() -> brokers.transactionCoordinator(id)
                .compose(connection -> connection.<R>ask(request, version))
                .compose(answer -> {
                    Errors error = Errors.forCode((short) errorCode.applyAsInt(answer));
                    return error == Errors.NONE ? Future.succeededFuture(answer) : Future.failedFuture(refusal(error));
                }));
    }

    private Throwable refusal(Errors error) {
        return switch (error) {
            case NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE -> {
                brokers.forgetTransactionCoordinator(id);
                yield error.exception();
            }
            case PRODUCER_FENCED, INVALID_PRODUCER_EPOCH -> {
                if (isShared) {
                    fenced = new ProducerFencedException("another producer has begun with the transactional id " + id);
                    yield fenced;
                }
                yield new TransactionAbortableException(
                        "the broker has aborted the transaction: it took more than " + timeout.toMillis() + " ms");
            }
            default -> error.exception();
        };
    }
}
