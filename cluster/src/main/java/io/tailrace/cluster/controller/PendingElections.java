// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.controller.Outbox.Answer;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply.LeadersElected;
import io.tailrace.cluster.metadata.ControllerReply.PartitionOutcome;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * Holds the replies to ElectLeaders requests until their {@link Handovers} have ended, because clients expect the new
 * leaders when the request returns. The timeout of a handover bounds the wait.
 */
final class PendingElections {

    /** @param begun the partitions that were handing over after the request, as they were then */
    private record Election(long requestId, LeadersElected reply, Map<TopicPartition, PartitionImage> begun) {

        boolean hasEnded(ClusterImage image) {
            return begun.entrySet().stream().noneMatch(it -> find(it.getKey(), image)
                    .filter(now ->
                            now.handingOver() && now.leader() == it.getValue().leader())
                    .isPresent());
        }

        PartitionOutcome outcome(PartitionOutcome decided, ClusterImage image) {
            PartitionImage before = begun.get(decided.partition());
            boolean isElected = before == null
                    || find(decided.partition(), image)
                            .filter(now -> now.leader() != before.leader() && now.leader() != PartitionImage.NO_LEADER)
                            .isPresent();
            return isElected
                    ? decided
                    : new PartitionOutcome(
                            decided.partition(),
                            Outcome.refused(
                                    Errors.PREFERRED_LEADER_NOT_AVAILABLE,
                                    "A replica went offline or fell behind during the handover."));
        }
    }

    private final List<Election> pending = new ArrayList<>();

    /** @param image has the decisions of the request */
    void add(long requestId, LeadersElected reply, ClusterImage image) {
        Map<TopicPartition, PartitionImage> begun = new HashMap<>();
        for (PartitionOutcome it : reply.partitions()) {
            find(it.partition(), image)
                    .filter(now -> it.outcome().isOk() && now.handingOver())
                    .ifPresent(now -> begun.put(it.partition(), now));
        }
        pending.add(new Election(requestId, reply, begun));
    }

    /** Removes the elections whose handovers have all ended, and returns their replies. */
    List<Answer> removeEnded(ClusterImage image) {
        List<Answer> answers = new ArrayList<>();
        for (Iterator<Election> all = pending.iterator(); all.hasNext(); ) {
            Election election = all.next();
            if (election.hasEnded(image)) {
                all.remove();
                List<PartitionOutcome> outcomes = election.reply.partitions().stream()
                        .map(it -> election.outcome(it, image))
                        .toList();
                answers.add(new Answer(election.requestId, new LeadersElected(election.reply.outcome(), outcomes)));
            }
        }
        return answers;
    }

    /** Removes all elections, and returns the ids of their requests. */
    List<Long> clear() {
        List<Long> requestIds = pending.stream().map(Election::requestId).toList();
        pending.clear();
        return requestIds;
    }

    private static Optional<PartitionImage> find(TopicPartition name, ClusterImage image) {
        return image.partition(name.topic(), name.partition());
    }
}
