// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.processing;

import io.tailrace.broker.simulation.platform.Scheduler;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** The coordinator of one consumer group (KIP-848). A partition moves when its owner has released it, left or expired. */
final class ModelGroup {

    private static final long SESSION_MS = 45_000;

    private static final class Seat {
        int host;
        int epoch;
        int rebalanceTimeoutMs;
        long seenMs;
        long settledMs;
        List<Integer> told;
    }

    private final Scheduler scheduler;
    private final Contract contract;
    private final Map<String, Seat> members = new LinkedHashMap<>();
    private final Seat[] owners;
    private final long[] offsets;
    private final String[] metadata;
    private final int maxMetadataChars;
    private int epoch;

    ModelGroup(Scheduler scheduler, Contract contract, int partitions, int maxMetadataChars) {
        this.maxMetadataChars = maxMetadataChars;
        this.scheduler = scheduler;
        this.contract = contract;
        owners = new Seat[partitions];
        offsets = new long[partitions];
        metadata = new String[partitions];
        Arrays.fill(metadata, "");
    }

    ApiMessage heartbeat(int host, ConsumerGroupHeartbeatRequestData request) {
        long nowMs = scheduler.nowMs();
        if (members.values()
                .removeIf(
                        seat -> nowMs - seat.seenMs > SESSION_MS || nowMs - seat.settledMs > seat.rebalanceTimeoutMs)) {
            epoch++;
        }
        var response = new ConsumerGroupHeartbeatResponseData().setHeartbeatIntervalMs(1_500);
        if (request.memberEpoch() <= 0) {
            epoch++;
            members.remove(request.memberId());
            if (request.memberEpoch() < 0) {
                return response;
            }
            Seat joined = new Seat();
            joined.host = host;
            joined.rebalanceTimeoutMs = request.rebalanceTimeoutMs();
            members.put(request.memberId(), joined);
        }
        Seat seat = members.get(request.memberId());
        if (seat == null) {
            return response.setErrorCode(Errors.UNKNOWN_MEMBER_ID.code());
        }
        seat.seenMs = nowMs;
        List<Integer> assigned = reconcile(seat, request);
        if (!assigned.equals(seat.told) || request.subscribedTopicNames() != null) {
            seat.told = assigned;
            response.setAssignment(new ConsumerGroupHeartbeatResponseData.Assignment()
                    .setTopicPartitions(List.of(new ConsumerGroupHeartbeatResponseData.TopicPartitions()
                            .setTopicId(ModelBroker.id(ModelBroker.INPUT))
                            .setPartitions(assigned))));
        }
        return response.setMemberEpoch(seat.epoch);
    }

    private List<Integer> reconcile(Seat seat, ConsumerGroupHeartbeatRequestData request) {
        List<Seat> seats = List.copyOf(members.values());
        List<Integer> assigned = new ArrayList<>();
        boolean isRevoking = false;
        for (int i = 0; i < owners.length; i++) {
            int partition = i;
            boolean isOwner = seat.equals(owners[i]);
            if (seats.get(i % seats.size()).equals(seat)) {
                if (isOwner || !members.containsValue(owners[i])) {
                    owners[i] = seat;
                    assigned.add(i);
                }
            } else if (isOwner
                    && !seat.told.contains(i)
                    && request.topicPartitions() != null
                    && request.topicPartitions().stream()
                            .noneMatch(topic -> topic.partitions().contains(partition))) {
                owners[i] = null;
            } else {
                isRevoking |= isOwner;
            }
        }
        if (!isRevoking) {
            seat.epoch = epoch;
            seat.settledMs = scheduler.nowMs();
        }
        return assigned;
    }

    Errors check(String member, int memberEpoch) {
        Seat seat = members.get(member);
        return seat == null
                ? Errors.UNKNOWN_MEMBER_ID
                : seat.epoch == memberEpoch ? Errors.NONE : Errors.STALE_MEMBER_EPOCH;
    }

    ApiMessage commit(OffsetCommitRequestData request) {
        Errors memberError = check(request.memberId(), request.generationIdOrMemberEpoch());
        var topic = new OffsetCommitResponseData.OffsetCommitResponseTopic()
                .setName(ModelBroker.INPUT)
                .setTopicId(ModelBroker.id(ModelBroker.INPUT));
        for (var partition : request.topics().get(0).partitions()) {
            Errors error = partition.committedMetadata().length() > maxMetadataChars
                    ? Errors.OFFSET_METADATA_TOO_LARGE
                    : memberError;
            if (error == Errors.NONE) {
                store(partition.partitionIndex(), partition.committedOffset(), partition.committedMetadata());
            }
            topic.partitions()
                    .add(new OffsetCommitResponseData.OffsetCommitResponsePartition()
                            .setPartitionIndex(partition.partitionIndex())
                            .setErrorCode(error.code()));
        }
        return new OffsetCommitResponseData().setTopics(List.of(topic));
    }

    void store(int partition, long offset, String text) {
        if (offset < offsets[partition]) {
            scheduler.violation("BAD_COMMIT: offset " + offset + " after " + offsets[partition]);
        }
        contract.committed(partition, offsets[partition], offset);
        offsets[partition] = offset;
        metadata[partition] = text;
    }

    ApiMessage fetch(OffsetFetchRequestData request, Predicate<Integer> isUnstable) {
        var topic = new OffsetFetchResponseData.OffsetFetchResponseTopics().setName(ModelBroker.INPUT);
        for (int partition : request.groups().get(0).topics().get(0).partitionIndexes()) {
            topic.partitions()
                    .add(new OffsetFetchResponseData.OffsetFetchResponsePartitions()
                            .setPartitionIndex(partition)
                            .setCommittedOffset(offsets[partition])
                            .setMetadata(metadata[partition])
                            .setErrorCode(
                                    (isUnstable.test(partition) ? Errors.UNSTABLE_OFFSET_COMMIT : Errors.NONE).code()));
        }
        return new OffsetFetchResponseData()
                .setGroups(List.of(new OffsetFetchResponseData.OffsetFetchResponseGroup().setTopics(List.of(topic))));
    }

    boolean isAssigned(int host, int partition) {
        Seat owner = owners[partition];
        return owner != null && owner.host == host && owner.told.contains(partition);
    }

    long committedRecords() {
        return Arrays.stream(offsets).sum();
    }
}
