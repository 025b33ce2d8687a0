// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.cluster.bus.TransactionCall;
import io.tailrace.cluster.bus.TransactionReply;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.transaction.TransactionAnswer.Done;
import io.tailrace.cluster.transaction.TransactionRequest;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransactionCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends requests from the handlers to the transaction coordinators. Thread-safe; futures never fail, and complete on
 * the caller's context.
 */
public final class TransactionCoordinators {

    /** The first version of AddPartitionsToTxn that nodes send to each other (KIP-890). */
    private static final short INTER_BROKER_VERSION = 4;

    private static final Future<TransactionReply> NOT_HERE =
            Future.succeededFuture(new TransactionReply.Refused(Errors.NOT_COORDINATOR));

    private final int nodeId;
    private final Bus bus;
    private final MetadataView metadata;
    private final NodeApis nodes;

    public TransactionCoordinators(int nodeId, Bus bus, MetadataView metadata, NodeApis nodes) {
        this.nodeId = nodeId;
        this.bus = bus;
        this.metadata = metadata;
        this.nodes = nodes;
    }

    /** Sends a request to the coordinator of a transactional id, if that is on this node. An empty id is invalid. */
    public Future<TransactionReply> ask(String transactionalId, TransactionRequest request) {
        if (transactionalId.isEmpty()) {
            return Future.succeededFuture(new TransactionReply.Refused(Errors.INVALID_REQUEST));
        }
        return topic().filter(topic -> leader(topic, transactionalId) == nodeId)
                .map(topic -> ask(partition(topic, transactionalId), request))
                .orElse(NOT_HERE);
    }

    /** Sends a request to every coordinator of this node, and returns the replies in partition order. */
    public Future<List<TransactionReply>> askAll(TransactionRequest request) {
        List<Future<TransactionReply>> replies = new ArrayList<>();
        topic().ifPresent(topic -> topic.partitions().stream()
                .filter(partition -> partition.leader() == nodeId)
                .forEach(partition -> replies.add(
                        ask(partition.index(), request).map(reply -> unlessInDoubt(partition.index(), reply)))));
        return Future.all(replies).map(all -> all.list());
    }

    /** Callers skip a coordinator that has moved. One without a proof may have no successor that lists its transactions. */
    private TransactionReply unlessInDoubt(int partition, TransactionReply reply) {
        return reply.equals(NOT_HERE.result())
                        && metadata.standing().hasLostLease()
                        && metadata.image()
                                .partition(Topic.TRANSACTION_STATE_TOPIC_NAME, partition)
                                .filter(it -> it.leader() == nodeId)
                                .isPresent()
                ? new TransactionReply.Refused(Errors.COORDINATOR_NOT_AVAILABLE)
                : reply;
    }

    /** Checks that partitions belong to a producer's ongoing transaction. The coordinator may be on any node. */
    public Future<Errors> verify(
            String transactionalId, long producerId, short producerEpoch, Set<TopicPartition> partitions) {
        return ask(transactionalId, producerId, producerEpoch, partitions, true);
    }

    /**
     * Adds partitions to a producer's transaction, and begins it if necessary (KIP-890). The coordinator may be on any
     * node.
     */
    public Future<Errors> add(
            String transactionalId, long producerId, short producerEpoch, Set<TopicPartition> partitions) {
        return ask(transactionalId, producerId, producerEpoch, partitions, false);
    }

    private Future<Errors> ask(
            String transactionalId,
            long producerId,
            short producerEpoch,
            Set<TopicPartition> partitions,
            boolean verifyOnly) {
        Optional<TopicImage> topic = topic();
        if (topic.isEmpty()) {
            return Future.succeededFuture(
                    Errors.COORDINATOR_NOT_AVAILABLE); // this node's image does not have the topic yet
        }
        int leader = leader(topic.get(), transactionalId);
        if (leader == nodeId) {
            return ask(
                            transactionalId,
                            verifyOnly
                                    ? new TransactionRequest.Verify(
                                            transactionalId, producerId, producerEpoch, partitions)
                                    : new TransactionRequest.Add(
                                            transactionalId,
                                            producerId,
                                            producerEpoch,
                                            partitions,
                                            new TransactionRequest.Protocol.OwnEpoch()))
                    .map(reply -> reply.map(Done.class, Done::error, refused -> refused));
        }
        if (leader < 0) {
            return Future.succeededFuture(Errors.COORDINATOR_NOT_AVAILABLE);
        }
        AddPartitionsToTxnTransaction transaction = new AddPartitionsToTxnTransaction()
                .setTransactionalId(transactionalId)
                .setProducerId(producerId)
                .setProducerEpoch(producerEpoch)
                .setVerifyOnly(verifyOnly)
                .setTopics(topics(partitions));
        return nodes.ask(
                        leader,
                        INTER_BROKER_VERSION,
                        new AddPartitionsToTxnRequestData()
                                .setTransactions(new AddPartitionsToTxnTransactionCollection(
                                        List.of(transaction).iterator())))
                .map(answer -> firstError((AddPartitionsToTxnResponseData) answer))
                .otherwise(Errors.COORDINATOR_NOT_AVAILABLE);
    }

    private static AddPartitionsToTxnTopicCollection topics(Set<TopicPartition> partitions) {
        Map<String, AddPartitionsToTxnTopic> byName = new TreeMap<>();
        partitions.forEach(partition -> byName.computeIfAbsent(
                        partition.topic(), name -> new AddPartitionsToTxnTopic().setName(name))
                .partitions()
                .add(partition.partition()));
        return new AddPartitionsToTxnTopicCollection(byName.values().iterator());
    }

    /** Returns the first error. It applies to all partitions, because they belong to one produce request. */
    private static Errors firstError(AddPartitionsToTxnResponseData answer) {
        if (answer.errorCode() != Errors.NONE.code()) {
            return Errors.forCode(answer.errorCode());
        }
        return answer.resultsByTransaction().stream()
                .flatMap(transaction -> transaction.topicResults().stream())
                .flatMap(topic -> topic.resultsByPartition().stream())
                .map(partition -> Errors.forCode(partition.partitionErrorCode()))
                .filter(error -> error != Errors.NONE)
                .findFirst()
                .orElse(Errors.NONE);
    }

    private Optional<TopicImage> topic() {
        return metadata.image().topic(Topic.TRANSACTION_STATE_TOPIC_NAME).filter(topic -> !topic.partitions()
                .isEmpty());
    }

    private static int partition(TopicImage topic, String transactionalId) {
        return GroupCoordinators.partitionOf(transactionalId, topic.partitions().size());
    }

    private static int leader(TopicImage topic, String transactionalId) {
        return topic.partitions().get(partition(topic, transactionalId)).leader();
    }

    private Future<TransactionReply> ask(int partition, TransactionRequest request) {
        return bus.askTransaction(new TransactionCall(partition, request))
                .otherwise(lost -> new TransactionReply.Refused(
                        lost instanceof BusException ? Errors.NOT_COORDINATOR : Errors.UNKNOWN_SERVER_ERROR));
    }
}
