// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import static io.tailrace.cluster.controller.scaling.ScalingNodes.JOINING;
import static io.tailrace.cluster.controller.scaling.ScalingNodes.KEY;
import static io.tailrace.cluster.controller.scaling.ScalingNodes.LEAVING;
import static io.tailrace.cluster.controller.scaling.ScalingNodes.LOST;
import static io.tailrace.cluster.controller.scaling.ScalingNodes.STATELESS;

import io.tailrace.cluster.controller.ControllerConfig;
import io.tailrace.cluster.controller.Draft;
import io.tailrace.cluster.controller.ReassignmentChanges;
import io.tailrace.cluster.controller.ReplicaIndex;
import io.tailrace.cluster.controller.Sessions;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerRequest.AlterReassignments;
import io.tailrace.cluster.metadata.ControllerRequest.Reassignment;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * Decides which nodes join, and which are lost; operators say which ones leave.
 *
 * <pre>
 * node                                               | becomes
 * registers for the first time                       | joining
 * registers again after it left, or was replaced     | joining
 * is away for node.replacement.ms                    | lost, if more than half of the nodes are active
 * was lost and is back                               | joining: it keeps the replicas that were not replaced yet
 * registers with node.storage=none                   | stateless, until it registers without
 * </pre>
 *
 * A node that restarts keeps its replicas, and receives none. While half of the nodes are away, the fault is probably
 * the network's, and no node is lost. Nodes that were told to leave do not count as away.
 */
public final class ScalingStates {

    private final long replacementMs;
    private final Sessions sessions;
    private final ReplicaIndex index;
    private final ReassignmentChanges reassignments;

    public ScalingStates(
            ControllerConfig config, Sessions sessions, ReplicaIndex index, ReassignmentChanges reassignments) {
        this.replacementMs = config.liveness().replacementMs();
        this.sessions = sessions;
        this.index = index;
        this.reassignments = reassignments;
    }

    /**
     * Updates the scaling state of a node that has registered. A new node is marked as joining, so that it receives a
     * share of the replicas.
     *
     * @param isNew true if the node was not registered before
     * @param isStateless true if the node runs without storage, and so holds no replicas
     */
    public void registered(int node, boolean isNew, boolean isStateless, Draft draft) {
        ClusterImage image = draft.image();
        boolean was = ScalingNodes.isStateless(node, image);
        if (isStateless || was) {
            if (was != isStateless) {
                draft.emitEach(List.of(
                        isStateless
                                ? new ConfigChanged(ConfigTarget.broker(node), Map.of(STATELESS, "true"), List.of(KEY))
                                : new ConfigChanged(
                                        ConfigTarget.broker(node), Map.of(KEY, JOINING), List.of(STATELESS))));
            }
            return;
        }
        String state = ScalingNodes.state(node, image);
        boolean returns = state.equals(LEAVING) || state.equals(LOST);
        if (image.topics().isEmpty()) {
            if (returns) {
                draft.emitEach(List.of(new ConfigChanged(ConfigTarget.broker(node), Map.of(), List.of(KEY))));
            }
            return;
        }
        if (returns) {
            index.follow(image);
        }
        if (isNew || returns && index.staying(node) == 0) {
            set(node, JOINING, draft);
        }
    }

    public void tick(long nowMs, Draft draft) {
        List<BrokerImage> brokers = draft.image().brokers().values().stream()
                .filter(it -> !ScalingNodes.isStateless(it.id(), draft.image()))
                .filter(it -> it.active() || !ScalingNodes.isLeaving(it.id(), draft.image()))
                .toList();
        long active = brokers.stream().filter(BrokerImage::active).count();
        for (BrokerImage broker : brokers) {
            String state = ScalingNodes.state(broker.id(), draft.image());
            if (broker.active() && state.equals(LOST)) {
                keepReplicas(broker.id(), draft);
                set(broker.id(), JOINING, draft);
            } else if (broker.fenced()
                    && !state.equals(LOST)
                    && !state.equals(LEAVING)
                    && replacementMs > 0
                    && 2 * active > brokers.size()
                    && sessions.awayMs(broker.id(), nowMs) >= replacementMs) {
                set(broker.id(), LOST, draft);
            }
        }
    }

    /**
     * Cancels the reassignments that move replicas off a node that was considered lost and has returned. A reassignment
     * whose new replica is already in the ISR continues, because that replica may be needed for
     * {@code min.insync.replicas}.
     */
    private void keepReplicas(int node, Draft draft) {
        List<Reassignment> cancelled = new ArrayList<>();
        for (TopicImage topic : index.on(node, draft.image())) {
            for (PartitionImage partition : topic.partitions()) {
                if (partition.removingReplicas().contains(node)
                        && partition.addingReplicas().stream().noneMatch(partition.isr()::contains)) {
                    cancelled.add(
                            new Reassignment(new TopicPartition(topic.name(), partition.index()), Optional.empty()));
                }
            }
        }
        reassignments.alter(new AlterReassignments(cancelled, true), draft);
    }

    /**
     * Removes the setting that marks an unregistered node as having no storage, because a node with storage may reuse
     * its id.
     */
    public static void forget(int node, Draft draft) {
        if (ScalingNodes.isStateless(node, draft.image())) {
            draft.emitEach(List.of(new ConfigChanged(ConfigTarget.broker(node), Map.of(), List.of(STATELESS))));
        }
    }

    private static void set(int node, String state, Draft draft) {
        draft.emitEach(List.of(new ConfigChanged(ConfigTarget.broker(node), Map.of(KEY, state), List.of())));
    }
}
