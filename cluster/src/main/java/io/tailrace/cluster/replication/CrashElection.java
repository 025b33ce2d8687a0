// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.cluster.machine.Machine;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Decides who leads a partition after a crash. It keeps a replica that has lost records from leading, if another replica
 * still has them.
 *
 * <p>After all replicas have crashed, the controller elects one that should have all committed records, without seeing its log.
 * Recovery may have cut that log at a damaged batch, which looks like a torn write, or the disk may be new. The
 * followers would then truncate acknowledged records.
 *
 * <p>So a node that is elected as the only in-sync replica, and has not been in sync since it started, first compares
 * its log with those of the other replicas, in rounds. If another replica has all of its records and more, the node lets
 * that replica take its place in the ISR. This is safe even if nothing was lost, because the successor has
 * every record of this node. A log that has diverged is never preferred, because its records may be uncommitted even if
 * their epoch is higher.
 *
 * <p>A node whose log is too damaged to load hands over in the same way, but only after enough other replicas have
 * responded. If none qualifies, the partition has no leader, and the comparison is repeated at the next election.
 *
 * <p>A node from whose log segments were removed compares at every election, and never leads while another replica is in
 * sync. If it is alone, it leads so that a replica whose log is a prefix of its own can catch up, and then take over
 * with all records. Otherwise it hands over to a replica that has all committed records, even if that log is shorter,
 * and waits for one that is down. Without such a replica it leads with what it has.
 *
 * <p>A node that has lost its whole log decides nothing until every other replica has responded, because any of them may
 * have the last copy. Only an unclean election ends that wait.
 *
 * <p>The election ends with {@link Effect.Lead} or {@link Effect.GiveUp}, or when the controller elects another node.
 */
public final class CrashElection implements Machine<CrashElection.Event, CrashElection.Effect> {

    /**
     * The maximum time that a newly elected leader waits for the other active replicas to compare their logs with its
     * own. After that it decides without them, unless its own log is {@linkplain OwnLog#LOST lost}.
     */
    public static final long MAX_WAIT_MS = 20_000;

    /**
     * How long a new leader also asks fenced replicas. A node is fenced from its registration until it has started, so
     * after a power cut the only complete replica may become active a moment later.
     */
    static final long MAX_FENCED_WAIT_MS = 5_000;

    /**
     * How long a new leader keeps asking a node that serves no comparisons. That node may have just started; after this
     * time it is assumed to be down.
     */
    static final long MAX_UNSERVED_MS = 500;

    private static final Comparator<Map.Entry<Integer, Comparison>> BY_LENGTH = Map.Entry.comparingByValue(
            Comparator.comparingInt(Comparison::lastEpoch).thenComparingLong(Comparison::endOffset));

    /** The condition of the elected node's own log. */
    public enum OwnLog {
        /** The log was found on the disk. */
        FOUND,
        /** Recovery has cut the log's end. That is usually an unsynced write, but may have been a damaged record. */
        CUT,
        /** The log was created since the node started, so an earlier one may be lost. */
        NEW,
        /** The log is empty, and the controller knows that this node may have lost records. That outlasts a restart. */
        LOST,
        /** The log is readable, but segments were removed from it. */
        INCOMPLETE,
        /** The log is too damaged to load. */
        CORRUPT
    }

    /**
     * How the log of another replica compares with the elected node's.
     *
     * @param isLonger true if it has all records of the elected node, and more
     * @param lastEpoch the epoch of its last synced record
     * @param endOffset its durable end offset, or -1 if it has no readable log
     * @param canCatchUp true if it reaches beyond the records that the elected node has lost, and has not diverged
     */
    public record Comparison(Errors error, boolean isLonger, int lastEpoch, long endOffset, boolean canCatchUp) {
        static final Comparison NOT_LONGER = new Comparison(Errors.NONE, false, -1, -1);
        static final Comparison SILENT = new Comparison(Errors.REQUEST_TIMED_OUT, false, -1, -1);

        public Comparison(Errors error, boolean isLonger, int lastEpoch, long endOffset) {
            this(error, isLonger, lastEpoch, endOffset, false);
        }
    }

    /** A request to add {@code successor} to the ISR, with the epochs of {@code replicas}. */
    public record Proposal(int successor, ReplicaSet replicas) {}

    /** What the host reports. */
    public sealed interface Event {
        /** The metadata has changed, and this node is still the elected leader. */
        record ReplicasChanged(ReplicaSet replicas) implements Event {}

        /**
         * A round of comparisons begins. Send it only while {@link CrashElection#needsComparison} is true.
         *
         * @param lastInSync the other replicas that were in sync at the last commit: the ELR and the last known ELR
         * @param crashed the last known ELR. Each of these nodes has registered again since its crash, so it is likely to
         *     return if it is down
         */
        record RoundStarted(OwnLog log, List<Integer> lastInSync, List<Integer> crashed) implements Event {}

        /** A node has responded. */
        record Compared(int node, Comparison comparison) implements Event {}

        /**
         * The request to a node has failed.
         *
         * @param isUnserved true if nothing listened at the node's address
         */
        record Unanswered(int node, boolean isUnserved) implements Event {}

        /** Each request of the round has been answered or has failed. */
        record RoundEnded(OwnLog log) implements Event {}

        /** The controller has rejected the {@link Proposal}, because the successor is not eligible. */
        record ProposalRejected() implements Event {}
    }

    /** What the host must do. */
    public sealed interface Effect {
        /** Ask this node to compare its log. */
        record Ask(int node) implements Effect {}

        /** Warn that the decision is made without some replicas, which are fenced or silent. */
        record StopWaiting(Map<Integer, Comparison> comparisons) implements Effect {}

        /** Warn that the partition stays without a leader until one of these nodes returns. */
        record KeepWaiting(List<Integer> nodes) implements Effect {}

        /** Lead the partition. */
        record Lead() implements Effect {}

        /**
         * Send {@link CrashElection#proposal} to the controller in each round, as long as there is one.
         *
         * @param endOffset the end of the successor's log
         * @param mayLoseRecords true if this node's corrupt log may have acknowledged records that the successor lacks
         */
        record HandOver(int successor, long endOffset, boolean mayLoseRecords) implements Effect {}

        /** Report this node's corrupt replica, although no other is known to be complete. */
        record GiveUp(Map<Integer, Comparison> comparisons) implements Effect {}
    }

    private final int nodeId;
    private final long startMs;
    private ReplicaSet replicas;
    private OwnLog log;

    /** The replicas that should have the committed records which an incomplete log lacks. Empty for other logs. */
    private List<Integer> complete = List.of();

    /** See {@link Event.RoundStarted#crashed}. */
    private List<Integer> crashed = List.of();

    /** See {@link Event.RoundStarted#lastInSync}. */
    private List<Integer> lastInSync = List.of();

    /** True once another replica that was in sync has compared its log, or any other if the metadata lists none. */
    private boolean hasWitness;

    private boolean hasWarned;

    /** See {@link #awaited}. */
    private List<Integer> awaited = List.of();

    /** The results of the current round, by node id. */
    private final Map<Integer, Comparison> comparisons = new TreeMap<>();

    /** The replica set at the start of the current round. The round counts only if it is still the same at its end. */
    private @Nullable ReplicaSet compared;

    /** While there is a proposal, the controller may still accept it, so this node must not start to lead. */
    private @Nullable Proposal proposal;

    private CrashElection(int nodeId, ReplicaSet replicas, OwnLog log, long nowMs) {
        this.nodeId = nodeId;
        this.replicas = replicas;
        this.log = log;
        this.startMs = nowMs;
    }

    /**
     * Starts an election for a node that the controller has just made the leader. Returns null if it may lead at once.
     *
     * @param wasInSync true if the node has been in the ISR with another leader, or has led, since it started
     */
    public static @Nullable CrashElection startIfNeeded(
            int nodeId, ReplicaSet replicas, OwnLog log, boolean wasInSync, long nowMs) {
        if (log == OwnLog.INCOMPLETE) {
            return new CrashElection(nodeId, replicas, log, nowMs);
        }
        if ((wasInSync && log != OwnLog.CORRUPT) || replicas.inSyncReplicas().size() > 1) {
            return null;
        }
        CrashElection election = new CrashElection(nodeId, replicas, log, nowMs);
        return election.requests(nowMs).isEmpty() ? null : election;
    }

    public ReplicaSet replicas() {
        return replicas;
    }

    /** Returns true if no successor has been chosen yet. */
    public boolean needsComparison() {
        return proposal == null && replicas.inSyncReplicas().size() == 1;
    }

    /** Returns the replicas for which a lost log has waited longer than a start takes. */
    public List<Integer> awaited() {
        return awaited;
    }

    /** Returns true if no round can decide anything until the metadata changes. */
    public boolean isParked() {
        return replicas.equals(compared) && !awaited.stream().allMatch(this::isActive);
    }

    /** Returns the ISR change that the controller has neither committed nor rejected yet, or null. */
    public @Nullable Proposal proposal() {
        return proposal;
    }

    /** Returns true if the successor has joined the ISR. The controller elects it when this node has left. */
    public boolean mustLeaveIsr() {
        return replicas.inSyncReplicas().size() > 1;
    }

    @Override
    public List<Effect> step(Event event, long nowMs) {
        switch (event) {
            case Event.RoundStarted started -> {
                log = started.log();
                complete = log == OwnLog.INCOMPLETE
                        ? started.lastInSync().stream()
                                .filter(replicas.replicas()::contains)
                                .toList()
                        : List.of();
                crashed = started.crashed();
                lastInSync = started.lastInSync();
                compared = replicas;
                List<Effect> requests = requests(nowMs);
                comparisons.clear();
                return requests;
            }
            case Event.RoundEnded ended -> {
                boolean hasFoundLoss = ended.log() == OwnLog.INCOMPLETE && log != OwnLog.INCOMPLETE;
                log = ended.log();
                if (replicas.equals(compared) && !hasFoundLoss) {
                    awaited = List.of();
                    return switch (log) {
                        case CORRUPT -> replaceCorrupt(nowMs);
                        case LOST -> replaceLost(nowMs);
                        default -> decide(nowMs);
                    };
                }
            }
            case Event.Compared it -> {
                comparisons.put(it.node(), it.comparison());
                hasWitness |=
                        it.comparison().endOffset() >= 0 && (lastInSync.isEmpty() || lastInSync.contains(it.node()));
            }
            case Event.Unanswered it -> {
                boolean isDown = it.isUnserved()
                        && !hasLostLog()
                        && !complete.contains(it.node())
                        && !crashed.contains(it.node())
                        && nowMs - startMs >= MAX_UNSERVED_MS;
                comparisons.put(it.node(), isDown ? Comparison.NOT_LONGER : Comparison.SILENT);
            }
            case Event.ReplicasChanged changed -> {
                if (changed.replicas().partitionEpoch() != replicas.partitionEpoch()) {
                    proposal = null;
                }
                replicas = changed.replicas();
            }
            case Event.ProposalRejected rejected -> proposal = null;
        }
        return List.of();
    }

    private List<Effect> requests(long nowMs) {
        return replicas.replicas().stream()
                .filter(node -> node != nodeId && isToBeAsked(node, nowMs))
                .<Effect>map(Effect.Ask::new)
                .toList();
    }

    /** In epoch 0 no leader has crashed yet, so a new partition does not wait for nodes that are down. */
    private boolean isToBeAsked(int node, long nowMs) {
        return isActive(node)
                || hasLostLog()
                || crashed.contains(node)
                || (replicas.leaderEpoch() > 0 && nowMs - startMs < MAX_FENCED_WAIT_MS)
                || comparisons.getOrDefault(node, Comparison.NOT_LONGER).isLonger();
    }

    private boolean isActive(int node) {
        return replicas.brokerEpochs().containsKey(node);
    }

    /** Returns true if this node's log may lack records. It then waits as long for nodes that are down as for active ones. */
    private boolean hasLostLog() {
        return log == OwnLog.CORRUPT
                || log == OwnLog.LOST
                || (log == OwnLog.NEW && replicas.leaderEpoch() > 0)
                || (log == OwnLog.CUT && !hasWitness);
    }

    /** Returns true if a node has not responded, or has a longer log and cannot join the ISR yet. */
    private boolean isUndecided() {
        return comparisons.entrySet().stream()
                .anyMatch(it ->
                        it.getValue().error() != Errors.NONE || (it.getValue().isLonger() && !isActive(it.getKey())));
    }

    private List<Effect> decide(long nowMs) {
        List<Effect> effects = new ArrayList<>();
        if (isUndecided()) {
            if (nowMs - startMs < MAX_WAIT_MS) {
                return List.of();
            }
            effects.add(new Effect.StopWaiting(new TreeMap<>(comparisons)));
        }
        var longest = comparisons.entrySet().stream()
                .filter(it -> it.getValue().isLonger() && isActive(it.getKey()))
                .max(BY_LENGTH)
                .orElse(null);
        if (longest == null && needsCompleteReplica()) {
            longest = comparisons.entrySet().stream()
                    .filter(it -> isAvailable(it.getKey()) && it.getValue().lastEpoch() >= 0)
                    .max(BY_LENGTH)
                    .orElse(null);
            if (longest == null && !complete.stream().allMatch(this::isAvailable)) {
                return keepWaiting(
                        complete.stream().filter(node -> !isAvailable(node)).toList());
            }
        }
        effects.add(longest == null ? new Effect.Lead() : handOver(longest, false));
        return effects;
    }

    /**
     * Returns true if this incomplete log must not lead: another replica should have all committed records, and no
     * follower could continue from this log without first deleting its own.
     */
    private boolean needsCompleteReplica() {
        return !complete.isEmpty() && comparisons.values().stream().noneMatch(Comparison::canCatchUp);
    }

    /** Returns true if the node should have all committed records, is active, and has responded in this round. */
    private boolean isAvailable(int node) {
        return complete.contains(node)
                && isActive(node)
                && comparisons.getOrDefault(node, Comparison.SILENT).error() == Errors.NONE;
    }

    private List<Effect> keepWaiting(List<Integer> nodes) {
        if (hasWarned) {
            return List.of();
        }
        hasWarned = true;
        return List.of(new Effect.KeepWaiting(nodes));
    }

    private List<Effect> replaceLost(long nowMs) {
        List<Integer> missing = replicas.replicas().stream()
                .filter(node -> node != nodeId && !hasShownLog(node))
                .toList();
        if (missing.isEmpty()) {
            return decide(nowMs);
        }
        if (nowMs - startMs < MAX_FENCED_WAIT_MS) {
            return List.of();
        }
        awaited = missing;
        return keepWaiting(missing);
    }

    /** A replica whose directory is offline responds without an end. It may still have the records. */
    private boolean hasShownLog(int node) {
        Comparison it = comparisons.getOrDefault(node, Comparison.SILENT);
        return isActive(node) && it.error() == Errors.NONE && (it.isLonger() || it.endOffset() >= 0);
    }

    /**
     * Chooses the successor for a log that cannot be loaded. At least {@code min.insync.replicas - 1} other replicas have
     * each committed record. If fewer than that are silent, the longest log of the rest is complete. Otherwise all must
     * respond, and the successor must reach the known end of this log.
     */
    private List<Effect> replaceCorrupt(long nowMs) {
        var responses = comparisons.entrySet().stream()
                .filter(it -> it.getValue().error() == Errors.NONE)
                .toList();
        int silent = replicas.replicas().size() - 1 - responses.size();
        boolean isOverdue = nowMs - startMs >= MAX_WAIT_MS;
        boolean isComplete = silent < replicas.minInSyncReplicas() - 1
                && responses.stream().allMatch(it -> it.getValue().endOffset() > 0);
        var best = responses.stream()
                .filter(it -> it.getValue().endOffset() > 0
                        && (isComplete || it.getValue().isLonger()))
                .max(Comparator.comparing((Map.Entry<Integer, Comparison> it) ->
                                it.getValue().isLonger())
                        .thenComparing(BY_LENGTH)
                        .thenComparing(it -> isActive(it.getKey())))
                .orElse(null);
        if (best != null && isActive(best.getKey()) && (silent == 0 || (isComplete && isOverdue))) {
            return List.of(handOver(best, !isComplete));
        }
        return (silent == 0 && best == null) || isOverdue
                ? List.of(new Effect.GiveUp(new TreeMap<>(comparisons)))
                : List.of();
    }

    private Effect handOver(Map.Entry<Integer, Comparison> successor, boolean mayLoseRecords) {
        proposal = new Proposal(successor.getKey(), replicas);
        return new Effect.HandOver(successor.getKey(), successor.getValue().endOffset(), mayLoseRecords);
    }
}
