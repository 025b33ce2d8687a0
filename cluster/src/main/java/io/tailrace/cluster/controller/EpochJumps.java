// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.ProducerIdRanges;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles RaiseEpochs requests. They lift leader epochs and producer ids above those in records that were imported from
 * another cluster.
 */
final class EpochJumps {
    /** The highest epoch that a request may set. It leaves room for later elections. */
    private static final int MAX_EPOCH = Integer.MAX_VALUE / 2;

    private EpochJumps() {}

    static ControllerReply decide(ControllerRequest.RaiseEpochs request, Draft draft) {
        ClusterImage image = draft.image();
        List<MetadataRecord> records = new ArrayList<>();
        long first = ProducerIdRanges.firstAbove(request.producerId());
        if (request.producerId() >= 0 && first < 0) {
            return refused(Errors.INVALID_REQUEST, "There are no producer ids above " + request.producerId() + ".");
        }
        if (first > image.nextProducerId()) {
            records.add(new MetadataRecord.ProducerIdsAllocated(-1, -1, first));
        }
        Set<List<?>> seen = new HashSet<>();
        for (ControllerRequest.EpochFloor floor : request.partitions()) {
            Optional<PartitionImage> partition =
                    image.topic(floor.topicId()).flatMap(topic -> image.partition(topic.name(), floor.partition()));
            if (partition.isEmpty()) {
                return refused(Errors.UNKNOWN_TOPIC_ID, "There is no such partition: " + floor + ".");
            }
            if (floor.epoch() > MAX_EPOCH || !seen.add(List.of(floor.topicId(), floor.partition()))) {
                return refused(Errors.INVALID_REQUEST, "The epoch is too high, or named twice: " + floor + ".");
            }
            if (partition.get().leaderEpoch() <= floor.epoch()) {
                records.add(
                        new MetadataRecord.PartitionChanged(floor.topicId(), above(partition.get(), floor.epoch())));
            }
        }
        draft.emitEach(records);
        return new ControllerReply.Done(Outcome.ok());
    }

    /** Returns the partition with its leader epoch set to {@code epoch + 1}, and its partition epoch bumped. */
    static PartitionImage above(PartitionImage it, int epoch) {
        return new PartitionImage(
                it.index(),
                it.replicas(),
                it.isr(),
                it.elr(),
                it.lastKnownElr(),
                it.addingReplicas(),
                it.removingReplicas(),
                it.leader(),
                epoch + 1,
                it.partitionEpoch() + 1,
                it.late(),
                it.handingOver(),
                it.unclean());
    }

    private static ControllerReply refused(Errors error, String message) {
        return new ControllerReply.Done(Outcome.refused(error, message));
    }
}
