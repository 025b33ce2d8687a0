// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.Done;
import io.tailrace.cluster.metadata.ControllerRequest.FailedReplica;
import io.tailrace.cluster.metadata.ControllerRequest.ReportFailedReplicas;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionChanged;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.Optional;

/**
 * Handles replicas that failed on a live node: they are no longer eligible, and another replica leads.
 *
 * <p>A replica with a failed disk stops leading even if no other can take over; the partition then waits. A partly
 * corrupt one leads until there is a successor, because most of its records are still readable.
 *
 * <p><b>The leader epoch grows with every report</b>, even if the leader stays and the replica was not eligible. The
 * node deletes the corrupt log and copies it again, within one registration. A delayed fetch from before would report
 * records that it no longer has; the new epoch fences that fetch.
 *
 * <p>The metadata does not record which replicas have failed. If a failed replica is elected because it was the last
 * eligible one, its node reports it again.
 */
final class ReplicaFailures {

    private final ElectionConfig electionConfig;

    ReplicaFailures(ElectionConfig electionConfig) {
        this.electionConfig = electionConfig;
    }

    ControllerReply decide(ReportFailedReplicas request, Draft draft) {
        Optional<Outcome> stale = BrokerChanges.staleness(request.nodeId(), request.brokerEpoch(), draft.image());
        if (stale.isPresent()) {
            return new Done(stale.get());
        }
        Outcome outcome = Outcome.ok();
        for (FailedReplica failed : request.replicas()) {
            outcome = outcome.isOk() ? decide(request.nodeId(), failed, draft) : outcome;
        }
        return new Done(outcome);
    }

    Outcome decide(int node, FailedReplica failed, Draft draft) {
        ClusterImage image = draft.image();
        Optional<TopicImage> topic = image.topic(failed.topicId())
                .filter(it -> failed.partition() >= 0
                        && failed.partition() < it.partitions().size());
        if (topic.isEmpty()) {
            return Outcome.ok(); // the topic or partition was deleted meanwhile
        }
        PartitionImage before = topic.get().partitions().get(failed.partition());
        Optional<PartitionImage> after = Leadership.without(before, node, true, electionConfig.of(topic.get(), image));
        if (after.filter(it -> it.leader() == PartitionImage.NO_LEADER).isPresent()) {
            return failed.readable() ? Outcome.ok() : emit(topic.get(), after.get(), draft);
        }
        return before.leader() == PartitionImage.NO_LEADER || (after.isEmpty() && before.leader() == node)
                ? Outcome.ok() // no other replica to copy from; the node reports the failure again later
                : emit(topic.get(), after.orElse(before).fencing(before), draft);
    }

    private static Outcome emit(TopicImage topic, PartitionImage after, Draft draft) {
        return draft.emit(new PartitionChanged(topic.id(), after));
    }
}
