// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import io.tailrace.broker.group.GroupCoordinators;
import io.tailrace.broker.request.Authorizer;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.transaction.TransactionCoordinators;
import io.tailrace.cluster.group.OffsetRequest;
import io.tailrace.cluster.group.OffsetRequest.Committed;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * TxnOffsetCommit, key 28, versions 0 to 6: commits offsets as part of a transaction. The transaction must be ongoing
 * and include the group, or the offsets would stay pending for ever. From version 5 this node adds the group (KIP-890);
 * before, it verifies that the producer did (AddOffsetsToTxn). Version 3 adds members and their generation (KIP-447),
 * version 6 topic ids (KIP-1319).
 */
public final class TxnOffsetCommitApi implements KafkaApi<TxnOffsetCommitRequestData> {

    private static final long DEFAULT_RETENTION = -1;
    private static final int FIRST_WITH_ABORTABLE = 4;
    private static final int FIRST_THAT_ADDS_PARTITIONS = 5;
    private static final int FIRST_WITH_TOPIC_IDS = 6;

    private final GroupCoordinators groups;
    private final TransactionCoordinators transactions;
    private final MetadataView metadata;
    private final Authorizer authorizer;
    private final NewestConnections connections = new NewestConnections();

    public TxnOffsetCommitApi(
            GroupCoordinators groups,
            TransactionCoordinators transactions,
            MetadataView metadata,
            Authorizer authorizer) {
        this.groups = groups;
        this.transactions = transactions;
        this.metadata = metadata;
        this.authorizer = authorizer;
    }

    @Override
    public ApiKeys key() {
        return ApiKeys.TXN_OFFSET_COMMIT;
    }

    @Override
    public Future<? extends ApiMessage> handle(RequestContext context, TxnOffsetCommitRequestData request) {
        ClusterImage image = metadata.image();
        Errors whole = refusal(context, request, image);
        TxnOffsetCommitResponseData response = new TxnOffsetCommitResponseData();
        List<OffsetRequest.Offset> offsets = new ArrayList<>();
        List<TxnOffsetCommitResponsePartition> waiting = new ArrayList<>();
        for (TxnOffsetCommitRequestTopic topic : request.topics()) {
            boolean byId = context.apiVersion() >= FIRST_WITH_TOPIC_IDS;
            TopicImage known = (byId ? image.topic(topic.topicId()) : image.topic(topic.name())).orElse(null);
            String name = known == null ? topic.name() : known.name();
            boolean readable =
                    byId && known == null || authorizer.allows(context, AclOperation.READ, ResourceType.TOPIC, name);
            TxnOffsetCommitResponseTopic answers =
                    new TxnOffsetCommitResponseTopic().setName(name).setTopicId(topic.topicId());
            response.topics().add(answers);
            for (TxnOffsetCommitRequestPartition partition : topic.partitions()) {
                TxnOffsetCommitResponsePartition answer =
                        new TxnOffsetCommitResponsePartition().setPartitionIndex(partition.partitionIndex());
                answers.partitions().add(answer);
                if (whole != Errors.NONE) {
                    answer.setErrorCode(whole.code());
                } else if (!readable) {
                    answer.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
                } else if (known == null && byId) {
                    answer.setErrorCode(Errors.UNKNOWN_TOPIC_ID.code());
                } else if (known == null
                        || image.partition(name, partition.partitionIndex()).isEmpty()) {
                    answer.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
                } else {
                    waiting.add(answer);
                    offsets.add(OffsetRequest.Offset.in(
                            known,
                            partition.partitionIndex(),
                            partition.committedOffset(),
                            partition.committedLeaderEpoch(),
                            partition.committedMetadata()));
                }
            }
        }
        if (offsets.isEmpty()) {
            return Future.succeededFuture(response);
        }
        return commit(context, request, offsets).map(errors -> {
            for (int i = 0; i < waiting.size(); i++) {
                waiting.get(i).setErrorCode(errors.get(i).code());
            }
            return response;
        });
    }

    private Errors refusal(RequestContext context, TxnOffsetCommitRequestData request, ClusterImage image) {
        if (!authorizer.allows(context, AclOperation.WRITE, ResourceType.TRANSACTIONAL_ID, request.transactionalId())) {
            return Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
        }
        if (!authorizer.allows(context, AclOperation.READ, ResourceType.GROUP, request.groupId())) {
            return Errors.GROUP_AUTHORIZATION_FAILED;
        }
        if (context.apiVersion() >= FIRST_WITH_TOPIC_IDS && namesTopicOfSource(request, image)) {
            return Errors.INVALID_PRODUCER_EPOCH;
        }
        return request.groupId().isEmpty() ? Errors.INVALID_GROUP_ID : Errors.NONE;
    }

    /**
     * Returns true if the transaction began at the source of a mirror, where the switch aborted it. The producer would
     * retry UNKNOWN_TOPIC_ID with the same id for ever. As a fenced producer it fails at once, and Kafka Streams
     * replaces it.
     */
    private static boolean namesTopicOfSource(TxnOffsetCommitRequestData request, ClusterImage image) {
        List<String> unknown = request.topics().stream()
                .filter(topic -> image.topic(topic.topicId()).isEmpty())
                .map(topic -> topic.topicId().toString())
                .toList();
        return !unknown.isEmpty() && unknown.stream().anyMatch(ImportState.sourceTopicIds(image)::contains);
    }

    private Future<List<Errors>> commit(
            RequestContext context, TxnOffsetCommitRequestData request, List<OffsetRequest.Offset> offsets) {
        Set<TopicPartition> home =
                groups.partitionOf(request.groupId()).map(Set::of).orElse(Set.of());
        boolean late = context.apiVersion() < FIRST_THAT_ADDS_PARTITIONS
                && !connections.isTimely(request.producerId(), context.connectionId());
        if (late) {
            return Future.succeededFuture(Collections.nCopies(offsets.size(), Errors.COORDINATOR_LOAD_IN_PROGRESS));
        }
        Supplier<Future<Errors>> confirm = () -> context.apiVersion() >= FIRST_THAT_ADDS_PARTITIONS
                ? transactions.add(request.transactionalId(), request.producerId(), request.producerEpoch(), home)
                : transactions.verify(request.transactionalId(), request.producerId(), request.producerEpoch(), home);
        return groups.whileCoordinating(
                        request.groupId(), () -> confirm.get().map(error -> errorFor(context.apiVersion(), error)))
                .compose(verified -> verified == Errors.NONE
                        ? commitVerified(context, request, offsets)
                        : Future.succeededFuture(Collections.nCopies(offsets.size(), verified)));
    }

    /**
     * Maps to errors that clients expect from this request. An unreachable coordinator is reported as loading, which they retry.
     * A transaction that lacks the group can still be aborted; clients know that error from version 4 (KIP-890).
     */
    private static Errors errorFor(short version, Errors verified) {
        return switch (verified) {
            case NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, CONCURRENT_TRANSACTIONS, NETWORK_EXCEPTION ->
                Errors.COORDINATOR_LOAD_IN_PROGRESS;
            case INVALID_TXN_STATE ->
                version >= FIRST_WITH_ABORTABLE ? Errors.TRANSACTION_ABORTABLE : Errors.INVALID_TXN_STATE;
            case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
            default -> verified;
        };
    }

    private Future<List<Errors>> commitVerified(
            RequestContext context, TxnOffsetCommitRequestData request, List<OffsetRequest.Offset> offsets) {
        return groups.ask(new OffsetRequest.Commit(
                        request.groupId(),
                        request.memberId(),
                        request.groupInstanceId(),
                        request.generationIdOrMemberEpoch(),
                        context.apiVersion(),
                        DEFAULT_RETENTION,
                        request.producerId(),
                        request.producerEpoch(),
                        offsets))
                .map(reply -> reply.map(
                        Committed.class, Committed::errors, error -> Collections.nCopies(offsets.size(), error)));
    }
}
