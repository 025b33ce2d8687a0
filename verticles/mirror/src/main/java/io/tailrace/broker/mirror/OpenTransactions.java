// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.ProducerIdRanges;
import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Ends the transactions that the source's producers have left open. The source ends them if possible, because only its coordinator knows
 * which were committed.
 */
final class OpenTransactions {
    private static final String ONGOING = "Ongoing";
    private static final List<String> UNFINISHED =
            List.of(ONGOING, "PrepareCommit", "PrepareAbort", "PrepareEpochFence");

    /** An unfinished transaction of the source. */
    record Unfinished(int coordinator, TransactionState state) {
        boolean isOngoing() {
            return state.transactionState().equals(ONGOING);
        }
    }

    private OpenTransactions() {}

    /** Returns the unfinished transactions in these topics that the login may see. Returns none before Kafka 3.0, which cannot list them. */
    static Future<List<Unfinished>> find(SourceCluster source, List<Integer> brokers, Set<String> topics) {
        return MirrorSteps.each(brokers, broker -> find(source, broker))
                .map(all -> all.stream()
                        .flatMap(List::stream)
                        .filter(it -> UNFINISHED.contains(it.state().transactionState()))
                        .filter(it -> it.state().topics().stream().anyMatch(topic -> topics.contains(topic.topic())))
                        .toList())
                .recover(failure -> failure instanceof UnsupportedVersionException
                        ? Future.succeededFuture(List.of())
                        : Future.failedFuture(failure));
    }

    private static Future<List<Unfinished>> find(SourceCluster source, int broker) {
        return source.<ListTransactionsResponseData>ask(
                        broker, new ListTransactionsRequestData().setStateFilters(UNFINISHED), 0)
                .compose(listed -> {
                    MirrorException.check("ListTransactions at the source", listed.errorCode(), null);
                    List<String> ids = listed.transactionStates().stream()
                            .map(it -> it.transactionalId())
                            .toList();
                    return ids.isEmpty()
                            ? Future.succeededFuture(List.of())
                            : source.<DescribeTransactionsResponseData>ask(
                                            broker, new DescribeTransactionsRequestData().setTransactionalIds(ids), 0)
                                    .map(described -> described.transactionStates().stream()
                                            .map(it -> new Unfinished(broker, it))
                                            .toList());
                });
    }

    /** Makes the source abort a transaction, by initializing a new producer with the same transactional id. */
    static Future<InitProducerIdResponseData> abortAtSource(SourceCluster source, Unfinished transaction) {
        String id = transaction.state().transactionalId();
        InitProducerIdRequestData request = new InitProducerIdRequestData()
                .setTransactionalId(id)
                .setTransactionTimeoutMs(transaction.state().transactionTimeoutMs());
        return source.<InitProducerIdResponseData>ask(transaction.coordinator(), request, 4)
                .map(response -> {
                    if (response.errorCode() != Errors.CONCURRENT_TRANSACTIONS.code()) {
                        MirrorException.check(
                                "The source does not abort the transaction of " + id, response.errorCode(), null);
                    }
                    return response;
                });
    }

    /** Writes abort markers for the source's producers into a switched partition. Fails with a retriable error until it finds no open transaction. */
    static Future<Void> abortHere(OwnCluster own, TopicPartition partition, int leader) {
        DescribeProducersRequestData request = new DescribeProducersRequestData();
        request.topics()
                .add(new DescribeProducersRequestData.TopicRequest()
                        .setName(partition.topic())
                        .setPartitionIndexes(List.of(partition.partition())));
        return own.<DescribeProducersResponseData>ask(leader, request, 0).compose(response -> {
            DescribeProducersResponseData.PartitionResponse found =
                    response.topics().getFirst().partitions().getFirst();
            MirrorException.check(partition.toString(), found.errorCode(), null);
            List<WritableTxnMarker> markers = found.activeProducers().stream()
                    .filter(it -> it.currentTxnStartOffset() >= 0
                            && ProducerIdRanges.isLeftBehind(it.producerId(), own.image()))
                    .map(it -> abortMarker(partition, it))
                    .toList();
            return markers.isEmpty()
                    ? Future.succeededFuture()
                    : own.ask(leader, new WriteTxnMarkersRequestData().setMarkers(markers), 1)
                            .compose(written -> Future.failedFuture(
                                    MirrorException.retriable(partition + " has an open transaction of the source.")));
        });
    }

    private static WritableTxnMarker abortMarker(TopicPartition partition, ProducerState producer) {
        return new WritableTxnMarker()
                .setProducerId(producer.producerId())
                .setProducerEpoch((short) producer.producerEpoch())
                .setCoordinatorEpoch(Math.max(0, producer.coordinatorEpoch()))
                .setTransactionResult(false)
                .setTopics(List.of(new WritableTxnMarkerTopic()
                        .setName(partition.topic())
                        .setPartitionIndexes(List.of(partition.partition()))));
    }
}
