// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.CoordinatorRecordCodec;
import io.tailrace.cluster.transaction.Transaction.Succession;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.coordinator.transaction.generated.CoordinatorRecordType;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogKey;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogValue;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogValue.PartitionsSchema;

/** The records of {@code __transaction_state}, as Kafka's coordinator writes them. */
public final class TransactionRecords implements CoordinatorRecordCodec.Types {

    /** The version of the log record's value that is written while the producer keeps its id and epoch. */
    private static final short PLAIN = 0;

    /**
     * The value version with tagged fields. It is written when the producer's id or epoch changes between transactions.
     * Every release can read it.
     */
    private static final short TAGGED = 1;

    /** Kafka's transaction version for the protocol with one epoch per transaction. */
    private static final short OWN_EPOCH = 2;

    private TransactionRecords() {}

    /** Reads and writes the records of {@code __transaction_state}. */
    public static CoordinatorRecordCodec codec() {
        return new CoordinatorRecordCodec(new TransactionRecords());
    }

    @Override
    public Optional<ApiMessage> newKey(short type) {
        return type == CoordinatorRecordType.TRANSACTION_LOG.id()
                ? Optional.of(new TransactionLogKey())
                : Optional.empty();
    }

    @Override
    public ApiMessage newValue(short type) {
        return new TransactionLogValue();
    }

    static CoordinatorRecord written(Transaction transaction) {
        Map<String, List<Integer>> byTopic = new TreeMap<>();
        transaction.partitions().forEach(partition -> byTopic.computeIfAbsent(
                        partition.topic(), first -> new ArrayList<>())
                .add(partition.partition()));
        List<PartitionsSchema> partitions = new ArrayList<>();
        byTopic.forEach((topic, ids) -> {
            ids.sort(null);
            partitions.add(new PartitionsSchema().setTopic(topic).setPartitionIds(ids));
        });
        Succession succession = transaction.succession();
        boolean plain = succession.equals(Succession.NONE) && !transaction.raisesEpoch();
        return CoordinatorRecord.of(
                key(transaction.transactionalId()),
                new TransactionLogValue()
                        .setProducerId(transaction.producerId())
                        .setProducerEpoch(transaction.producerEpoch())
                        .setTransactionTimeoutMs(transaction.timeoutMs())
                        .setTransactionStatus(transaction.status().id())
                        // Null differs from an empty list: it means a transaction that has not begun.
                        .setTransactionPartitions(transaction.status() == TransactionStatus.EMPTY ? null : partitions)
                        .setTransactionStartTimestampMs(transaction.startMs())
                        .setTransactionLastUpdateTimestampMs(transaction.updatedMs())
                        .setPreviousProducerId(succession.previous())
                        .setNextProducerId(succession.next())
                        .setClientTransactionVersion(transaction.raisesEpoch() ? OWN_EPOCH : 0),
                plain ? PLAIN : TAGGED);
    }

    static CoordinatorRecord forgotten(String transactionalId) {
        return CoordinatorRecord.tombstone(key(transactionalId));
    }

    private static TransactionLogKey key(String transactionalId) {
        return new TransactionLogKey().setTransactionalId(transactionalId);
    }

    static Transaction read(String transactionalId, TransactionLogValue value) {
        Set<TopicPartition> partitions = new HashSet<>();
        if (value.transactionPartitions() != null) {
            for (PartitionsSchema topic : value.transactionPartitions()) {
                topic.partitionIds().forEach(id -> partitions.add(new TopicPartition(topic.topic(), id)));
            }
        }
        return new Transaction(
                transactionalId,
                value.producerId(),
                value.producerEpoch(),
                value.transactionTimeoutMs(),
                TransactionStatus.of(value.transactionStatus()),
                partitions,
                value.transactionStartTimestampMs(),
                value.transactionLastUpdateTimestampMs(),
                new Succession(value.previousProducerId(), value.nextProducerId()),
                value.clientTransactionVersion() >= OWN_EPOCH);
    }
}
