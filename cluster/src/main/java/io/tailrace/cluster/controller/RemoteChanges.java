// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest.ChangeRemoteLog;
import io.tailrace.cluster.metadata.ControllerRequest.ClaimRemoteStore;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteChange;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles the requests by which leaders record their uploads to, and deletions from, the remote store of tiered
 * storage.
 *
 * <p>An uploaded object is accepted only from the current leader epoch, and only at the end of the partition's remote
 * log. The clean-up of orphaned objects relies on both rules to prove that an object can no longer be accepted.
 */
final class RemoteChanges {
    private RemoteChanges() {}

    static ControllerReply claim(ClaimRemoteStore request, Draft draft) {
        return new ControllerReply.Done(
                draft.image().remote().storeId().isPresent()
                        ? Outcome.ok()
                        : draft.emit(new MetadataRecord.RemoteStoreClaimed(request.storeId())));
    }

    static ControllerReply decide(ChangeRemoteLog request, Draft draft) {
        ClusterImage image = draft.image();
        Optional<PartitionImage> partition = image.topic(request.topicId())
                .filter(RemoteImage::isTiered)
                .flatMap(topic -> image.partition(topic.name(), request.partition()));
        if (partition.isEmpty()) {
            return refused(Errors.UNKNOWN_TOPIC_ID, "The topic does not exist, or is not tiered.");
        }
        if (partition.get().leaderEpoch() != request.leaderEpoch()) {
            return refused(Errors.FENCED_LEADER_EPOCH, "The partition has another leader epoch.");
        }
        RemoteLog before = image.remote().log(request.topicId(), request.partition());
        RemoteLog after = apply(before, request.change(), image.version() + 1);
        if (after == null) {
            return refused(Errors.INVALID_UPDATE_VERSION, "The remote log has changed meanwhile.");
        }
        return new ControllerReply.Done(
                after.equals(before)
                        ? Outcome.ok()
                        : draft.emit(
                                new MetadataRecord.RemoteLogChanged(request.topicId(), request.partition(), after)));
    }

    /**
     * Applies a change to a partition's tiered storage metadata. Returns null if the change was based on an outdated
     * state of that metadata.
     */
    private static @Nullable RemoteLog apply(@Nullable RemoteLog log, RemoteChange change, long nextVersion) {
        return switch (change) {
            case RemoteChange.Trim it ->
                log == null ? RemoteLog.empty(nextVersion, it.offset()) : log.trim(it.offset());
            case RemoteChange.Add it ->
                log != null && continues(log, it) ? log.append(it.object(), it.lastEpoch()) : null;
            case RemoteChange.Split it -> log != null && beginsWith(log, it.members()) ? log.split(it.members()) : null;
        };
    }

    private static boolean continues(RemoteLog log, RemoteChange.Add add) {
        return log.generation() == add.generation()
                && log.endOffset() == add.object().startOffset()
                && log.endOffset() < add.object().endOffset()
                && log.nextSiblings().equals(add.siblings());
    }

    private static boolean beginsWith(RemoteLog log, List<RemoteSpan> members) {
        return !log.spans().isEmpty()
                && members.size() == RemoteSpan.FAN_OUT
                && log.spans()
                        .getFirst()
                        .equals(RemoteSpan.of(members.getFirst().level() + 1, members));
    }

    private static ControllerReply refused(Errors error, String message) {
        return new ControllerReply.Done(Outcome.refused(error, message));
    }
}
