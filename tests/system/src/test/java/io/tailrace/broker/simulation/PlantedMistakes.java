// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.Alters;
import io.tailrace.broker.simulation.platform.Replaces;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.Authority.Proof;
import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Gate;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.LogReplay;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.liveness.VoterReports;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.Lease;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.Standing;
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
import io.tailrace.cluster.schedule.Intent;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.segment.Segments;
import io.tailrace.protocol.record.IntactBatches;
import io.tailrace.protocol.record.RecordBatchView;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** The code of each {@link Mistake}. Each method behaves as the one that it replaces, unless its mistake is planted. */
public final class PlantedMistakes {

    private static final Map<Object, ReplicaSet> REPLICA_SETS = new IdentityHashMap<>();

    private static final Map<Object, Integer> KNOWN_LEADERS = new IdentityHashMap<>();

    /** The replays of revocations that have had an empty read. */
    private static final Set<LogReplay> EXHAUSTED = new HashSet<>();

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
        EXHAUSTED.clear();
        KNOWN_LEADERS.clear();
    }

    @Replaces(value = PartitionLog.class, in = "GroupCommit")
    public static long durableEndOffset(PartitionLog log) {
        return planted == Mistake.ACKNOWLEDGEMENT_BEFORE_SYNC ? log.logEndOffset() : log.durableEndOffset();
    }

    @Alters(value = "PartitionImage.isInDoubt", in = "LogComparisons")
    public static boolean isInDoubt(boolean isInDoubt) {
        return isInDoubt && planted != Mistake.LEADERSHIP_WITH_A_LOST_LOG;
    }

    @Alters("ScheduleStore.intent")
    public static Intent intent(Intent saved) {
        return planted == Mistake.FORGOTTEN_INTENT ? null : saved;
    }

    @Alters(value = "KeyWatch.readOffset", in = "ScheduledWrites")
    public static long readOffset(long offset) {
        return planted == Mistake.UNCONDITIONAL_TOMBSTONE ? Long.MAX_VALUE : offset;
    }

    @Alters("ComparedLogs.endsInUnknownEpoch")
    public static boolean endsInUnknownEpoch(boolean isUnknown) {
        return isUnknown && planted != Mistake.TRUSTED_EPOCH_AFTER_A_GAP;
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

    @Alters(value = "Math.max", in = "LeaderReplica.hasSyncedCommitted", lastArgument = true)
    public static long epochStartOffset(long offset) {
        return planted == Mistake.EXPANSION_BELOW_EPOCH_START ? 0 : offset;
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

    /** Reads instead of asking for the end of the log. */
    @Replaces(value = LogReplay.class, in = "Revocations")
    public static LogRequest<?> nextRequest(LogReplay replay, long nowMs) {
        LogRequest<?> request = replay.nextRequest(nowMs);
        if (planted != Mistake.REVOCATIONS_OF_AN_EMPTY_READ
                || !(request instanceof ListOffsets list)
                || list.parts().getFirst().timestamp() != ListOffsetsRequest.LATEST_TIMESTAMP) {
            return request;
        }
        return new Read(
                Isolation.READ_COMMITTED,
                nowMs + (EXHAUSTED.contains(replay) ? 1_000 : 0),
                new ReadGate(1),
                new ByteBudget(1 << 20),
                List.of(new Read.Part(list.parts().getFirst().partition(), replay.offset(), 1 << 20, -1, -1)));
    }

    @Replaces(value = LogReplay.class, in = "Revocations")
    public static void onReply(LogReplay replay, Object reply, Consumer<LogReplay.Part> state) {
        long before = replay.offset();
        replay.onReply(reply, state);
        if (planted == Mistake.REVOCATIONS_OF_AN_EMPTY_READ
                && reply instanceof Read.Reply
                && replay.offset() == before) {
            EXHAUSTED.add(replay);
        }
    }

    @Replaces(value = LogReplay.class, in = "Revocations")
    public static boolean isLoaded(LogReplay replay) {
        return replay.isLoaded() || EXHAUSTED.contains(replay);
    }

    /** Also defeats the check for a lost log, which would make up for the mistake by revoking all tokens. */
    @Replaces(value = LogReplay.class, in = "Revocations")
    public static long offset(LogReplay replay) {
        return Math.max(replay.offset(), EXHAUSTED.contains(replay) ? 1 : 0);
    }

    @Replaces(
            value = IntactBatches.class,
            in = {"LogReplay", "CheckedReads"})
    public static IntactBatches of(ByteBuffer bytes, long fromOffset, long endOffset) {
        if (planted != Mistake.UNCHECKED_COORDINATOR_BATCH) {
            return IntactBatches.of(bytes, fromOffset, endOffset);
        }
        int size = 0;
        long next = fromOffset;
        for (RecordBatchView batch = new RecordBatchView().over(bytes); batch.next(); ) {
            size += batch.sizeInBytes();
            next = batch.nextOffset();
        }
        return new IntactBatches(size, next, "");
    }

    @Alters(value = "Housekeeping.tick", lastArgument = true)
    public static long timeOfHousekeeping(long steadyMs) {
        return planted == Mistake.RETENTION_BY_WALL_CLOCK ? System.currentTimeMillis() : steadyMs;
    }

    @Alters(value = "Racks.areVotersAtRisk", in = "VoteMove")
    public static boolean areVotersAtRisk(boolean areAtRisk) {
        return planted != Mistake.VOTERS_IN_ONE_RACK && areAtRisk;
    }

    /** A restore may move the start of the remote log over a gap. */
    @Alters("LedPartition.isRestoring")
    public static boolean mayMoveStartOverGap(boolean isRestoring) {
        return planted == Mistake.GAP_TAKEN_FOR_DELETION || isRestoring;
    }

    @Alters("LogHoles.hasFullerPeer")
    public static boolean hasFullerPeer(boolean hasOne) {
        return planted != Mistake.GAP_TAKEN_FOR_DELETION && hasOne;
    }

    @Alters("Coverage.lacksRecords")
    public static boolean lacksRecords(boolean lacksSome) {
        return planted != Mistake.GAP_TAKEN_FOR_DELETION && lacksSome;
    }

    @Replaces(value = Map.class, in = "Endings.serve")
    public static Object getOrDefault(Map<Object, Set<String>> inProgress, Object term, Object none) {
        if (planted != Mistake.MARKERS_LEFT_TO_AN_OLD_EPOCH) {
            return inProgress.containsKey(term) ? inProgress.get(term) : none;
        }
        Set<String> ofAllEpochs = new HashSet<>();
        inProgress.values().forEach(ofAllEpochs::addAll);
        return ofAllEpochs;
    }

    @Replaces(value = Segments.class, in = "LogTickets")
    public static void flushChangedAborted(Segments segments) {
        if (planted != Mistake.UNSAVED_ABORTED_TRANSACTION) {
            segments.flushChangedAborted();
        }
    }

    @Replaces(
            value = Gate.class,
            in = {"StreamHost$Led", "HostedCoordinator", "SharePartitionHost"})
    public static void pass(Gate gate, Consumer<Proof> proven, Runnable refused) {
        String skipping =
                switch (planted) {
                    case STREAM_WITHOUT_PROOF -> "StreamHost";
                    case COORDINATOR_WITHOUT_PROOF -> "HostedCoordinator";
                    case SHARE_WITHOUT_PROOF -> "SharePartitionHost";
                    default -> null;
                };
        // The class of a lambda is named after the caller.
        if (skipping != null && refused.getClass().getName().contains(skipping)) {
            proven.accept(Authority.proveBy(Append.Result.refused(Errors.NONE)));
        } else {
            gate.pass(proven, refused);
        }
    }

    @Alters("Gates.leads")
    public static Future<Boolean> leads(Future<Boolean> isProven) {
        return planted == Mistake.VERIFICATION_WITHOUT_PROOF ? Future.succeededFuture(true) : isProven;
    }

    @Alters(value = "HostedPartitions.admit", in = "Lookups.epochEnd", lastArgument = true)
    public static Authority authorityForEpochEnds(Authority authority) {
        return planted == Mistake.EPOCH_END_WITHOUT_PROOF
                ? new Authority(new Standing(ClusterImage.empty(""), Lease.HELD))
                : authority;
    }

    @Alters("AppendErrors.concernsOneProducer")
    public static boolean concernsOneProducer(boolean concernsOne) {
        return planted != Mistake.FENCING_ERROR_FOR_ALL && concernsOne;
    }

    @Replaces(value = MetadataLog.class, in = "ControllerVerticle")
    public static CompletionStage<Long> append(MetadataLog log, long term, byte[] entry) {
        boolean ignoresTerm = planted == Mistake.ENTRY_OF_AN_EARLIER_TERM || planted == Mistake.UNNOTICED_ELECTION;
        return log.append(ignoresTerm ? SimQuorum.ANY_TERM : term, entry);
    }

    /** Hides from a leading controller that it has a new term. */
    @Replaces(value = MetadataLog.Listener.class, in = "SimQuorum$Replica")
    public static void onLeadership(MetadataLog.Listener listener, long term, int leaderId) {
        Integer before = KNOWN_LEADERS.put(listener, leaderId);
        if (planted != Mistake.UNNOTICED_ELECTION || before == null || before != leaderId) {
            listener.onLeadership(term, leaderId);
        }
    }

    /** The voters also keep that controller. They would otherwise replace it, and so repair the mistake. */
    @Replaces(value = VoterReports.class, in = "FailureDetector")
    public static boolean lackController(VoterReports reports, List<Integer> voters, long term, long nowMs) {
        return planted != Mistake.UNNOTICED_ELECTION && reports.lackController(voters, term, nowMs);
    }
}
