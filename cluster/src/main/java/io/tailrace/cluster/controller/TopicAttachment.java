// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ControllerRequest.AttachTopic;
import io.tailrace.cluster.metadata.LeaderRacks;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.StoredTopic;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.metadata.codec.MetadataRecordCodec;
import io.tailrace.protocol.mirror.MirrorProtocol;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles AttachTopic requests. A partition appears atomically with its remote log and its leader epoch, so no leader
 * ever assigns an offset that the store has. A topic that exceeds one log entry appears in several steps.
 */
record TopicAttachment(TopicCreation creation, FeatureChanges features) {

    ControllerReply decide(AttachTopic request, TopicIds ids, Draft draft) {
        Outcome allowed = check(request, draft.image());
        return new ControllerReply.Done(allowed.isOk() ? attach(request, ids, draft) : allowed);
    }

    private Outcome check(AttachTopic request, ClusterImage image) {
        Uuid own = image.remote().storeId().orElse(null);
        if (own == null) {
            return Outcome.refused(Errors.INVALID_REQUEST, "The cluster has no folder in the remote store yet.");
        }
        boolean readsOwnFolder = request.partitions().stream()
                .flatMap(it -> it.log().origins().stream())
                .anyMatch(origin -> origin.storeId().equals(own));
        if (readsOwnFolder) {
            // The sweeps of this cluster delete whatever its own logs do not list.
            return Outcome.refused(Errors.INVALID_REQUEST, "The topic has objects in this cluster's own folder.");
        }
        return features.checkNodes(
                new ControllerRequest.FeatureUpdate(
                        RemoteImage.FEATURE, RemoteImage.ATTACHED_LOGS, ControllerRequest.Downgrade.NOT_ALLOWED),
                image);
    }

    private Outcome attach(AttachTopic request, TopicIds ids, Draft draft) {
        ClusterImage image = draft.image();
        Uuid source = request.partitions().getFirst().log().origins().getLast().topicId();
        TopicImage begun = image.topic(request.topic().name())
                .filter(it -> {
                    RemoteLog first = image.remote().log(it.id(), 0);
                    return first != null && first.isAttachedFrom(source);
                })
                .orElse(null);
        if (begun != null) {
            List<PartitionImage> present = begun.partitions();
            int missing = request.partitions().size() - present.size();
            if (missing <= 0) {
                return Outcome.ok();
            }
            TopicCreation.Assignment rest = creation.place(
                    image,
                    begun.id(),
                    present,
                    missing,
                    request.topic().replicationFactor(),
                    LeaderRacks.of(begun.configs(), image));
            return rest.outcome().isOk() ? emit(request, begun, rest.partitions(), draft) : rest.outcome();
        }
        Draft trial = new Draft(image);
        ControllerReply created =
                creation.decide(new ControllerRequest.CreateTopics(List.of(request.topic()), false), ids, trial);
        Outcome outcome =
                ((ControllerReply.TopicsCreated) created).topics().getFirst().outcome();
        if (!outcome.isOk()) {
            return outcome;
        }
        ControllerReply raised =
                EpochJumps.decide(new ControllerRequest.RaiseEpochs(List.of(), request.producerId()), draft);
        outcome = ((ControllerReply.Done) raised).outcome();
        TopicImage topic = trial.image().topic(request.topic().name()).orElseThrow();
        return outcome.isOk() ? emit(request, topic, topic.partitions(), draft) : outcome;
    }

    private static Outcome emit(AttachTopic request, TopicImage topic, List<PartitionImage> placed, Draft draft) {
        Outcome outcome = Outcome.ok();
        for (int next = 0; next < placed.size() && outcome.isOk(); ) {
            List<PartitionImage> partitions = new ArrayList<>();
            List<MetadataRecord> records = new ArrayList<>();
            for (int bytes = 0; next < placed.size() && bytes < Draft.MAX_UNIT_BYTES / 2; next++) {
                PartitionImage partition = placed.get(next);
                StoredTopic.Partition stored = request.partitions().get(partition.index());
                partitions.add(EpochJumps.above(partition, stored.leaderEpoch() + MirrorProtocol.EPOCHS_TO_SPARE));
                records.add(new MetadataRecord.RemoteLogChanged(
                        topic.id(),
                        partition.index(),
                        withGeneration(stored.log(), draft.image().version() + 1)));
                bytes += MetadataRecordCodec.encode(records.getLast()).length;
            }
            records.addFirst(
                    partitions.getFirst().index() == 0
                            ? new MetadataRecord.TopicCreated(topic.name(), topic.id(), partitions, topic.configs())
                            : new MetadataRecord.PartitionsAdded(topic.id(), partitions));
            outcome = draft.emit(records);
        }
        return outcome;
    }

    private static RemoteLog withGeneration(RemoteLog log, long generation) {
        return new RemoteLog(
                generation, log.startOffset(), log.endOffset(), log.lastEpoch(), log.spans(), log.origins());
    }
}
