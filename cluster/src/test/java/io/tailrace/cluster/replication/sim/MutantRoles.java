// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication.sim;

import io.tailrace.cluster.machine.Machine;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.LateSyncs;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.replication.LeaderEffect;
import io.tailrace.cluster.replication.LeaderEvent;
import io.tailrace.cluster.replication.ReplicaRoles;
import io.tailrace.cluster.replication.ReplicaSet;
import io.tailrace.cluster.replication.RoleEffect;
import io.tailrace.cluster.replication.RoleEvent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** {@link ReplicaRoles} with a mistake, made by changing its events or its effects. */
final class MutantRoles implements Machine<RoleEvent, RoleEffect> {

    private final ReplicaRoles roles;
    private final SimNode node;
    private final Uuid incarnationId;
    private final Mutant mutant;

    MutantRoles(ReplicaRoles roles, SimNode node, Uuid incarnationId, Mutant mutant) {
        this.roles = roles;
        this.node = node;
        this.incarnationId = incarnationId;
        this.mutant = mutant;
    }

    @Override
    public List<RoleEffect> step(RoleEvent event, long nowMs) {
        List<RoleEffect> effects = roles.step(
                event instanceof RoleEvent.ImageChanged changed && takesForItsOwn(changed.image())
                        ? new RoleEvent.ImageChanged(ofThisStart(changed.image()))
                        : event,
                nowMs);
        node.partition()
                .filter(partition -> node.isCorrupt(partition) && deletesCorrupt())
                .ifPresent(partition -> {
                    effects.add(new RoleEffect.Close(partition, Errors.NOT_LEADER_OR_FOLLOWER));
                    effects.add(new RoleEffect.Delete(partition, RoleEffect.Reason.CORRUPT));
                    effects.add(new RoleEffect.Open(
                            partition, roles.image().topic(SimController.TOPIC).orElseThrow(), true));
                });
        if (mutant == Mutant.ELECTIONS_IGNORE_LATE) {
            effects.replaceAll(this::withWantedLate);
        }
        return effects;
    }

    /** The role, as if the controller had listed the wanted late replicas. */
    private RoleEffect withWantedLate(RoleEffect effect) {
        return switch (effect) {
            case RoleEffect.Lead it -> new RoleEffect.Lead(it.partition(), withWantedLate(it.replicas()));
            case RoleEffect.LeadOn it -> new RoleEffect.LeadOn(it.partition(), withWantedLate(it.replicas()));
            case RoleEffect.Follow it -> {
                TopicImage topic = roles.image().topic(SimController.TOPIC).orElseThrow();
                PartitionImage partition = topic.partitions().getFirst();
                int minInSync = Integer.parseInt(topic.configs().get("min.insync.replicas"));
                boolean late = LateSyncs.wanted(topic, partition, partition.leastInSync(minInSync))
                        .contains(node.id());
                yield new RoleEffect.Follow(it.partition(), it.leaderId(), it.leaderEpoch(), late);
            }
            default -> effect;
        };
    }

    private static ReplicaSet withWantedLate(ReplicaSet it) {
        return new ReplicaSet(
                it.leaderEpoch(),
                it.partitionEpoch(),
                it.replicas(),
                it.inSyncReplicas(),
                it.minInSyncReplicas(),
                it.brokerEpochs(),
                it.wantedLate(),
                it.wantedLate());
    }

    private boolean takesForItsOwn(ClusterImage image) {
        return mutant == Mutant.LEAD_BEFORE_REGISTRATION
                || (mutant == Mutant.DELETE_BY_OLD_IMAGE
                        && image.partition(SimController.TOPIC, 0)
                                .filter(partition -> !partition.replicas().contains(node.id()))
                                .isPresent());
    }

    private ClusterImage ofThisStart(ClusterImage image) {
        BrokerImage self = image.brokers().get(node.id());
        if (self == null) {
            return image;
        }
        Map<Integer, BrokerImage> brokers = new HashMap<>(image.brokers());
        brokers.put(
                node.id(),
                new BrokerImage(
                        self.id(),
                        self.epoch(),
                        incarnationId,
                        self.endpoints(),
                        self.rack(),
                        self.fenced(),
                        self.leaving()));
        return new ClusterImage(
                image.clusterId(),
                image.version(),
                image.controllerId(),
                image.topics(),
                image.topicNames(),
                brokers,
                image.brokerConfigs(),
                image.groupConfigs(),
                image.clientMetricsConfigs(),
                image.features(),
                image.nextProducerId(),
                image.access());
    }

    private boolean deletesCorrupt() {
        PartitionImage known = roles.image().partition(SimController.TOPIC, 0).orElseThrow();
        boolean another = known.leader() != node.id() && known.leader() >= 0;
        boolean trusted = known.isr().contains(node.id()) || known.elr().contains(node.id());
        return switch (mutant) {
            case COPY_ANEW_IN_THE_SAME_EPOCH -> another && !trusted;
            case COPY_ANEW_WHILE_TRUSTED -> another;
            default -> false;
        };
    }

    /** A leader that reckons with fewer in-sync replicas as soon as it has proposed them. */
    static <T> Optional<LeaderEvent<T>> shrunk(
            ClusterImage image, LeaderEffect.AlterIsr<T> alter, List<ControllerRequest.IsrMember> proposed) {
        PartitionImage now = image.partition(SimController.TOPIC, 0).orElseThrow();
        if (proposed.size() >= now.isr().size()) {
            return Optional.empty();
        }
        Map<Integer, Long> brokerEpochs = new HashMap<>();
        image.brokers().values().stream()
                .filter(BrokerImage::active)
                .forEach(broker -> brokerEpochs.put(broker.id(), broker.epoch()));
        return Optional.of(new LeaderEvent.ReplicasChanged<>(new ReplicaSet(
                alter.leaderEpoch(),
                alter.partitionEpoch() + 1,
                now.replicas(),
                proposed.stream().map(ControllerRequest.IsrMember::nodeId).toList(),
                1,
                brokerEpochs)));
    }
}
