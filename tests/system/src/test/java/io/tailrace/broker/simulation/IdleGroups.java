// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/** Commits offsets that nothing overwrites, so each later coordinator must load exactly these from its log. */
final class IdleGroups implements CheckingClient {

    private static final String ACTIVITY = "commits of idle groups";

    /** With this much metadata, most bytes of the coordinators' logs belong to these groups. */
    private static final int METADATA_CHARS = 600;

    private final Workload workload;
    private final Client client;
    private final List<Long> committed = new ArrayList<>();

    IdleGroups(Workload workload, Client client) {
        this.workload = workload;
        this.client = client;
        workload.expect(ACTIVITY);
    }

    @Override
    public Future<?> run() {
        return client.repeat(
                workload::isRunning,
                () -> committed.isEmpty() || client.random.nextInt(3) == 0
                        ? commit(workload.newValue())
                        : check(client.pick(committed)));
    }

    private static String metadata(long offset) {
        return Long.toString(offset % 10).repeat(METADATA_CHARS);
    }

    private Future<?> commit(long offset) {
        OffsetCommitRequestData request = new OffsetCommitRequestData()
                .setGroupId("idle-" + offset)
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName(Plan.EVENTS)
                        .setPartitions(List.of(new OffsetCommitRequestPartition()
                                .setCommittedOffset(offset)
                                .setCommittedMetadata(metadata(offset))))));
        ToIntFunction<OffsetCommitResponseData> error =
                response -> response.topics().getFirst().partitions().getFirst().errorCode();
        return client.sendToCoordinator(CoordinatorType.GROUP, request.groupId(), request, 9, error)
                .onSuccess(response -> {
                    if (error.applyAsInt(response) == 0) {
                        committed.add(offset);
                        workload.onSuccess(ACTIVITY);
                    }
                });
    }

    private Future<?> check(long offset) {
        return client.committed("idle-" + offset, new TopicPartition(Plan.EVENTS, 0))
                .onSuccess(found -> {
                    if (found.committedOffset() != offset || !metadata(offset).equals(found.metadata())) {
                        workload.scheduler()
                                .violation("WRONG_OFFSET: group idle-" + offset + " has the offset "
                                        + found.committedOffset() + ", or other metadata");
                    }
                });
    }

    @Override
    public Future<?> verify() {
        return client.untilEachSucceeds(committed, this::check);
    }
}
