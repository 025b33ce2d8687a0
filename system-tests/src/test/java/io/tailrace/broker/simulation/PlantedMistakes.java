// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Replaces;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.replication.FetchAnswer;
import io.tailrace.cluster.replication.FetchPosition;
import io.tailrace.cluster.replication.FollowerEffect;
import io.tailrace.cluster.replication.FollowerEvent;
import io.tailrace.cluster.replication.FollowerLog;
import io.tailrace.cluster.replication.FollowerReplica;
import io.tailrace.cluster.replication.LeaderEffect;
import io.tailrace.cluster.replication.LeaderEvent;
import io.tailrace.cluster.replication.LeaderReplica;
import io.tailrace.cluster.replication.ReplicaRoles;
import io.tailrace.cluster.replication.ReplicaSet;
import io.tailrace.cluster.replication.ReplicaWindow;
import io.tailrace.cluster.replication.ReplicaWindows;
import io.tailrace.log.PartitionLog;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** The code of each {@link Mistake}. Each method behaves as the one that it replaces, unless its mistake is planted. */
public final class PlantedMistakes {

    private static final Map<Object, ReplicaSet> REPLICA_SETS = new IdentityHashMap<>();

    private static SimCluster cluster;
    private static Mistake planted;
    private static int fallingEpoch;

    /** The high watermark of the follower that takes the next step. */
    private static long followerHighWatermark;

    private PlantedMistakes() {}

    static void plant(SimCluster newCluster) {
        cluster = newCluster;
        planted = cluster.plan.scenario().mistake();
        REPLICA_SETS.clear();
    }

    @Replaces(value = PartitionLog.class, in = "GroupCommit")
    public static long durableEndOffset(PartitionLog log) {
        return planted == Mistake.ACKNOWLEDGEMENT_BEFORE_SYNC ? log.logEndOffset() : log.durableEndOffset();
    }

    @Replaces(value = Set.class, in = "MarkerWriter")
    public static boolean isEmpty(Set<?> remainingPartitions) {
        return planted == Mistake.LOST_TRANSACTION_MARKER || remainingPartitions.isEmpty();
    }

    @Replaces(value = ReplicaWindows.class, in = "BackPressure")
    public static ReplicaWindow blocker(ReplicaWindows windows, LeaderReplica<?> leader, double maxUsage, long nowMs) {
        return planted == Mistake.NO_BACK_PRESSURE ? null : windows.blocker(leader, maxUsage, nowMs);
    }

    @Replaces(value = LeaderEvent.Staged.class, in = "LeaderReplica")
    public static short acks(LeaderEvent.Staged<?> staged) {
        return planted == Mistake.ACKNOWLEDGEMENT_BEFORE_REPLICATION ? 1 : staged.acks();
    }

    @Replaces(value = FollowerLog.class, in = "FollowerReplica")
    public static long durableEndOffset(FollowerLog log) {
        return planted == Mistake.FETCH_BEFORE_SYNC ? log.logEndOffset() : log.durableEndOffset();
    }

    @Replaces(value = ReplicaSet.class, in = "LeaderReplica")
    public static int minInSyncReplicas(ReplicaSet replicas) {
        return planted == Mistake.IGNORED_MIN_IN_SYNC ? 1 : replicas.minInSyncReplicas();
    }

    @Replaces(value = FollowerLog.class, in = "FollowerReplica")
    public static int latestEpoch(FollowerLog log) {
        return planted == Mistake.NO_DIVERGENCE_CHECK ? -1 : log.latestEpoch();
    }

    @Replaces(value = LeaderReplica.class, in = "Followers.step")
    public static long highWatermark(LeaderReplica<?> replica) {
        followerHighWatermark = replica.highWatermark();
        return followerHighWatermark;
    }

    @Replaces(value = FollowerReplica.class, in = "Followers")
    public static List<FollowerEffect> step(FollowerReplica follower, FollowerEvent event, long nowMs) {
        List<FollowerEffect> effects = new ArrayList<>();
        if (planted == Mistake.TRUNCATION_TO_HIGH_WATERMARK
                && event instanceof FollowerEvent.Followed followed
                && followed.leaderEpoch() > follower.leaderEpoch()) {
            effects.add(new FollowerEffect.Truncate(followerHighWatermark, false));
        }
        if (planted == Mistake.HIGH_WATERMARK_BEFORE_DIVERGENCE
                && event instanceof FollowerEvent.Answered(FetchPosition position, FetchAnswer answer)
                && answer.diverging() != null) {
            FetchAnswer agreeing = new FetchAnswer(Errors.NONE, answer.highWatermark(), -1, null, -1);
            effects.addAll(follower.step(new FollowerEvent.Answered(position, agreeing), nowMs));
            follower.step(new FollowerEvent.Asked(position), nowMs);
        }
        effects.addAll(follower.step(event, nowMs));
        return effects;
    }

    @Replaces(value = LeaderEvent.Elected.class, in = "LeaderReplica")
    public static long logEndOffset(LeaderEvent.Elected<?> elected) {
        return planted == Mistake.EXPANSION_BELOW_EPOCH_START ? 0 : elected.logEndOffset();
    }

    @Replaces(value = LeaderReplica.class, in = "LeaderHost")
    public static <T> List<LeaderEffect<T>> step(LeaderReplica<T> leader, LeaderEvent<T> event, long nowMs) {
        if (planted != Mistake.SHRINK_BEFORE_COMMIT) {
            return leader.step(event, nowMs);
        }
        if (event instanceof LeaderEvent.Elected<T> elected) {
            REPLICA_SETS.put(leader, elected.replicas());
        }
        List<LeaderEffect<T>> effects = new ArrayList<>(leader.step(event, nowMs));
        for (LeaderEffect<T> effect : List.copyOf(effects)) {
            if (effect instanceof LeaderEffect.AlterIsr<T> proposal) {
                ReplicaSet elected = REPLICA_SETS.get(leader);
                ReplicaSet proposed = new ReplicaSet(
                        proposal.leaderEpoch(),
                        proposal.partitionEpoch() + 1,
                        elected.replicas(),
                        proposal.inSyncReplicas().stream()
                                .map(LeaderEffect.InSyncReplica::nodeId)
                                .toList(),
                        elected.minInSyncReplicas(),
                        elected.brokerEpochs());
                effects.addAll(leader.step(new LeaderEvent.ReplicasChanged<>(proposed), nowMs));
            }
        }
        return effects;
    }

    @Replaces(value = ControllerRequest.RegisterBroker.class, in = "BrokerChanges")
    public static long previousBrokerEpoch(ControllerRequest.RegisterBroker request) {
        return planted == Mistake.CRASH_TAKEN_FOR_CLEAN_STOP
                ? cluster.image().brokers().get(request.nodeId()).epoch()
                : request.previousBrokerEpoch();
    }

    @Replaces(value = ClusterImage.class, in = "ReplicaRoles")
    public static long brokerEpoch(ClusterImage image, int nodeId, Uuid incarnationId) {
        BrokerImage registered = image.brokers().get(nodeId);
        return planted == Mistake.LEADERSHIP_BEFORE_REGISTRATION && registered != null
                ? registered.epoch()
                : image.brokerEpoch(nodeId, incarnationId);
    }

    @Replaces(value = ReplicaRoles.class, in = "ReplicaRoles.deleteIfMoved")
    public static long brokerEpoch(ReplicaRoles roles) {
        return planted == Mistake.DELETION_BY_OLD_IMAGE ? 0 : roles.brokerEpoch();
    }

    @Replaces(value = PartitionImage.class, in = "ReplicaRoles.isLedByOtherAndIneligible")
    public static List<Integer> elr(PartitionImage partition) {
        return planted == Mistake.RECOPY_WHILE_ELIGIBLE ? List.of() : partition.elr();
    }

    @Replaces(value = PartitionImage.class, in = "ReplicaRoles.isLedByOtherAndIneligible")
    public static List<Integer> isr(PartitionImage partition) {
        return planted == Mistake.RECOPY_WHILE_ELIGIBLE ? List.of() : partition.isr();
    }

    /** Lets each comparison of the new leader epoch with the old one see an increase. */
    @Replaces(value = PartitionImage.class, in = "ReplicaRoles.mayBeRecopied")
    public static int leaderEpoch(PartitionImage partition) {
        return planted == Mistake.RECOPY_WHILE_ELIGIBLE ? --fallingEpoch : partition.leaderEpoch();
    }

    @Replaces(value = ReplicaRoles.class, in = "HostedPartitions")
    public static boolean isToBeReported(
            ReplicaRoles roles, TopicIdPartition partition, boolean isReadable, boolean isCorrupt) {
        return planted != Mistake.RECOPY_WHILE_ELIGIBLE && roles.isToBeReported(partition, isReadable, isCorrupt);
    }

    @Replaces(value = LeaderEvent.FollowerFetched.class, in = "FollowerProgress")
    public static long syncedOffset(LeaderEvent.FollowerFetched<?> fetched) {
        return planted == Mistake.PIPELINED_FETCH_TAKEN_FOR_SYNC ? fetched.fetchOffset() : fetched.syncedOffset();
    }
}
