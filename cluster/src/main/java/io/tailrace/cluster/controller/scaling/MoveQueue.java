// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.metadata.ControllerRequest.Reassignment;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * The planned reassignments of one topic that have not started yet. They are queued because a node copies only a few
 * replicas at a time, and planning the topic again whenever one finishes would take quadratic time.
 *
 * <p>A move is dropped if its partition or its nodes have changed since it was planned. The next pass over all topics
 * plans it again.
 */
final class MoveQueue {

    /**
     * @param before the partition's state when the move was planned
     */
    record Move(PartitionImage before, List<Integer> target) {

        private List<Integer> added() {
            return target.stream().filter(it -> !before.replicas().contains(it)).toList();
        }

        private boolean appliesTo(PartitionImage now) {
            return now.leader() != PartitionImage.NO_LEADER
                    && now.replicas().equals(before.replicas())
                    && now.removingReplicas().equals(before.removingReplicas());
        }
    }

    private static final int COPIES_NOTHING = -1;

    private final Uuid topicId;

    /** The queued reassignments, keyed by the id of the first node that gets a new replica from each. */
    private final Map<Integer, Deque<Move>> moves = new TreeMap<>();

    MoveQueue(Uuid topicId, List<Move> planned) {
        this.topicId = topicId;
        for (Move move : planned) {
            int node = move.added().stream().findFirst().orElse(COPIES_NOTHING);
            moves.computeIfAbsent(node, first -> new ArrayDeque<>()).add(move);
        }
    }

    boolean hasMovesOf(TopicImage topic) {
        return topicId.equals(topic.id()) && !moves.isEmpty();
    }

    /** Removes and returns the moves whose nodes may begin to copy now. */
    List<Reassignment> poll(TopicImage topic, ScalingNodes nodes) {
        List<Reassignment> begun = new ArrayList<>();
        for (Deque<Move> queue : moves.values()) {
            while (!queue.isEmpty()) {
                Move move = queue.getFirst();
                int partition = move.before().index();
                List<Integer> added = move.added();
                if (move.appliesTo(topic.partitions().get(partition))
                        && nodes.takers().containsAll(added)) {
                    if (!added.stream().allMatch(nodes::hasRoom)) {
                        break;
                    }
                    if (nodes.beginCopies(topic, partition, added)) {
                        begun.add(new Reassignment(
                                new TopicPartition(topic.name(), partition), Optional.of(move.target())));
                    }
                }
                queue.removeFirst();
            }
        }
        moves.values().removeIf(Deque::isEmpty);
        return begun;
    }
}
