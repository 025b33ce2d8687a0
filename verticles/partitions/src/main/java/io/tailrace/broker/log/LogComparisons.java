// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.cluster.bus.CompareLogs;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ControllerRequest.AlterPartition;
import io.tailrace.cluster.metadata.ControllerRequest.FailedReplica;
import io.tailrace.cluster.metadata.ControllerRequest.IsrChange;
import io.tailrace.cluster.metadata.ControllerRequest.IsrMember;
import io.tailrace.cluster.metadata.ControllerRequest.ReportFailedReplicas;
import io.tailrace.cluster.replication.ReplicaSet;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.epoch.EpochEnd;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.internal.ContextInternal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica that has lost records from leading, if another replica still has them.
 *
 * <p>After all replicas have crashed, the controller elects the last one that returns, and knows nothing about its log.
 * Recovery may have cut that log at a damaged batch, which looks like a torn write, or the disk may be new. The
 * followers would then truncate acknowledged records.
 *
 * <p>So a node that is elected as the only in-sync replica, and has not been in sync since it started, first compares
 * its log with those of the other replicas. If another replica has all of its records and more, the node adds that
 * replica to the ISR and then leaves the ISR itself. This is safe even if nothing was lost, because the successor has
 * every record of this node. A log that has diverged is never preferred, because its records may be uncommitted even if
 * their epoch is higher.
 *
 * <p>A node whose log is too damaged to load hands over in the same way, but only after all other replicas have
 * responded. If none qualifies, the partition has no leader, and the comparison is repeated at the next election.
 *
 * <p>Confined to the shard's thread. One round of requests is in flight at a time.
 */
final class LogComparisons {

    private static final Logger LOG = LoggerFactory.getLogger(LogComparisons.class);

    /**
     * The maximum time that a newly elected leader waits for the other active replicas to compare their logs with its
     * own. After that it leads anyway, because nodes of earlier releases never respond.
     */
    static final long MAX_WAIT_MS = 20_000;

    /**
     * How long a new leader also asks fenced replicas. A node is fenced from its registration until it has started, so
     * after a power cut the only complete replica may become active a moment later.
     */
    private static final long MAX_FENCED_WAIT_MS = 5_000;

    /**
     * How long a new leader keeps retrying a log comparison with a node that has no handler on the event bus. That node
     * may have just started; after this time it is assumed to be down.
     */
    private static final long MAX_UNSERVED_MS = 500;

    private static final long REQUEST_TIMEOUT_MS = 5_000;
    private static final long RETRY_MS = 50;

    /**
     * The maximum number of partitions whose logs are compared in one round of requests. It is limited because the
     * other replica may have to recover each of these logs first.
     */
    private static final int MAX_PARTITIONS = 500;

    private static final Comparator<Map.Entry<Integer, CompareLogs.Result>> BY_LENGTH = Map.Entry.comparingByValue(
            Comparator.comparingInt(CompareLogs.Result::lastEpoch).thenComparingLong(CompareLogs.Result::endOffset));

    /**
     * A partition for which this node was elected, but which it does not lead until it has compared its log with the
     * other replicas'.
     */
    private static final class Election {
        final HostedPartition partition;
        final long startMs = SteadyClock.nowMs();
        ReplicaSet replicas;

        /** The result of comparing this node's log with each other replica in the current round, by node id. */
        final Map<Integer, CompareLogs.Result> results = new TreeMap<>();

        /**
         * The pending ISR change that adds a replica with a longer log, so that it can take over; null if there is
         * none. While it is set, the controller may still accept it, so this node must not start to lead.
         */
        @Nullable
        IsrChange proposal;

        Election(HostedPartition partition, ReplicaSet replicas) {
            this.partition = partition;
            this.replicas = replicas;
        }

        boolean isActive(int node) {
            return replicas.brokerEpochs().containsKey(node);
        }

        /** Returns true if this node's log is gone or cannot be loaded. It then waits as long for nodes that are down as for active ones. */
        boolean hasLostLog() {
            return partition.log().isCorrupt() || (partition.hasNewLog() && replicas.leaderEpoch() > 0);
        }

        /** In epoch 0 no leader has crashed yet, so a new partition does not wait for nodes that are down. */
        boolean isToBeAsked(int node) {
            return isActive(node)
                    || hasLostLog()
                    || (replicas.leaderEpoch() > 0 && SteadyClock.nowMs() - startMs < MAX_FENCED_WAIT_MS)
                    || results.getOrDefault(node, CompareLogs.Result.NOT_LONGER).isLonger();
        }

        /** Returns true if a node has not responded, or has a longer log and cannot join the ISR yet. */
        boolean isUndecided() {
            return results.entrySet().stream()
                    .anyMatch(it -> it.getValue().error() != Errors.NONE
                            || (it.getValue().isLonger() && !isActive(it.getKey())));
        }
    }

    private final Vertx vertx;
    private final int nodeId;
    private final ShardDependencies deps;
    private final NodeChannel<CompareLogs, CompareLogs.Reply> channel;
    private final BiConsumer<HostedPartition, ReplicaSet> lead;
    private final Runnable afterRound;
    private final Map<HostedPartition, Election> elections = new LinkedHashMap<>();
    private boolean isRunning;
    private boolean isClosed;

    /**
     * @param lead makes this node the leader of a partition
     * @param afterRound lets the shard finish its pending work and send replies, after a round of comparisons
     */
    LogComparisons(
            Vertx vertx,
            int nodeId,
            ShardDependencies deps,
            NodeChannel<CompareLogs, CompareLogs.Reply> channel,
            BiConsumer<HostedPartition, ReplicaSet> lead,
            Runnable afterRound) {
        this.vertx = vertx;
        this.nodeId = nodeId;
        this.deps = deps;
        this.channel = channel;
        this.lead = lead;
        this.afterRound = afterRound;
    }

    /**
     * Returns true if this newly elected node must first compare its log with the other replicas', and starts that
     * comparison. Depending on the result, the node later leads the partition or hands it over to a replica with a
     * longer log.
     */
    boolean delays(HostedPartition partition, ReplicaSet replicas) {
        if (elections.containsKey(partition)) {
            return update(partition, replicas);
        }
        if ((partition.wasInSync() && !partition.log().isCorrupt())
                || replicas.inSyncReplicas().size() > 1) {
            return false;
        }
        Election election = new Election(partition, replicas);
        if (peers(election).isEmpty()) {
            return false;
        }
        elections.put(partition, election);
        schedule(1);
        return true;
    }

    /**
     * Updates the replica set of a partition whose leadership is waiting for a log comparison. Returns false if the
     * partition has no such comparison running.
     */
    boolean update(HostedPartition partition, ReplicaSet replicas) {
        Election election = elections.get(partition);
        if (election == null) {
            return false;
        }
        if (replicas.partitionEpoch() != election.replicas.partitionEpoch()) {
            election.proposal = null;
        }
        election.replicas = replicas;
        return true;
    }

    boolean isComparing(HostedPartition partition) {
        return elections.containsKey(partition);
    }

    /** Cancels the log comparison of a partition, because this node is no longer its elected leader. */
    void cancel(HostedPartition partition) {
        elections.remove(partition);
    }

    void close() {
        isClosed = true;
    }

    /** Returns the nodes whose logs are to be compared. */
    private List<Integer> peers(Election election) {
        return election.replicas.replicas().stream()
                .filter(node -> node != nodeId && election.isToBeAsked(node))
                .toList();
    }

    private void schedule(long delayMs) {
        if (!isRunning && !isClosed && !elections.isEmpty()) {
            isRunning = true;
            vertx.setTimer(delayMs, due -> runRound());
        }
    }

    private void runRound() {
        List<Election> round = elections.values().stream().limit(MAX_PARTITIONS).toList();
        // move to the end of the queue
        round.forEach(election -> elections.put(election.partition, elections.remove(election.partition)));
        compare(round)
                .compose(compared -> propose(round))
                .compose(proposed -> leaveIsr(round))
                .onComplete(done -> {
                    if (done.failed()) {
                        LOG.warn(
                                "cannot hand partitions over to replicas with longer logs yet, retrying", done.cause());
                    }
                    isRunning = false;
                    schedule(elections.size() > MAX_PARTITIONS ? 1 : RETRY_MS);
                });
    }

    private boolean isCurrent(Election election) {
        return !isClosed && election.equals(elections.get(election.partition));
    }

    private Future<?> compare(List<Election> round) {
        Map<Election, ReplicaSet> compared = new LinkedHashMap<>();
        Map<Integer, Map<Election, CompareLogs.Part>> byNode = new TreeMap<>();
        for (Election election : round) {
            if (isCurrent(election)
                    && election.proposal == null
                    && election.replicas.inSyncReplicas().size() == 1) {
                compared.put(election, election.replicas);
                CompareLogs.Part part = describe(election); // may find the log corrupt, which changes the peers
                List<Integer> peers = peers(election);
                election.results.clear();
                if (part != null) {
                    peers.forEach(node -> byNode.computeIfAbsent(node, first -> new LinkedHashMap<>())
                            .put(election, part));
                }
            }
        }
        List<Future<?>> responses = new ArrayList<>();
        byNode.forEach((node, parts) -> responses.add(ask(node, parts)));
        return Future.all(responses).onSuccess(all -> {
            // Ignore the comparison results of partitions whose replica set or leadership has changed since the request
            // was sent.
            compared.entrySet()
                    .removeIf(it -> !isCurrent(it.getKey()) || !it.getValue().equals(it.getKey().replicas));
            if (!compared.isEmpty()) {
                compared.keySet().forEach(this::decide);
                afterRound.run();
            }
        });
    }

    /**
     * Describes this node's log for the comparison. Returns null if its disk has failed; the attempt to lead then fails
     * and reports that.
     */
    private static CompareLogs.@Nullable Part describe(Election election) {
        PartitionLog log = election.partition.log();
        try {
            long last = Math.max(log.logStartOffset(), log.logEndOffset() - 1);
            return new CompareLogs.Part(
                    election.partition.key(),
                    election.replicas.leaderEpoch(),
                    log.logEndOffset(),
                    last,
                    log.epochAt(last));
        } catch (StorageException offline) {
            return log.isCorrupt() ? describeCorrupt(election) : null;
        }
    }

    /** Leaves out the last record, so that a replica counts as longer if it reaches the known end of this log. */
    private static CompareLogs.@Nullable Part describeCorrupt(Election election) {
        try {
            EpochEnd end = election.partition.log().lastKnownEnd();
            long last = end.endOffset() - 1;
            return new CompareLogs.Part(
                    election.partition.key(), election.replicas.leaderEpoch(), last, last, end.epoch());
        } catch (StorageException offline) {
            return null;
        }
    }

    /** Asks one node to compare its logs, and records the results. The future never fails. */
    private Future<?> ask(int node, Map<Election, CompareLogs.Part> parts) {
        return channel.ask(node, new CompareLogs(List.copyOf(parts.values())), REQUEST_TIMEOUT_MS)
                .transform(reply -> {
                    int index = 0;
                    for (Election election : parts.keySet()) {
                        election.results.put(
                                node,
                                reply.succeeded()
                                        ? reply.result().results().get(index++)
                                        : withoutResponse(election, reply.cause()));
                    }
                    return Future.succeededFuture();
                });
    }

    private static CompareLogs.Result withoutResponse(Election election, Throwable cause) {
        boolean isUnserved = cause instanceof ReplyException it && it.failureType() == ReplyFailure.NO_HANDLERS;
        return isUnserved && !election.hasLostLog() && SteadyClock.nowMs() - election.startMs >= MAX_UNSERVED_MS
                ? CompareLogs.Result.NOT_LONGER
                : CompareLogs.Result.refused(Errors.REQUEST_TIMED_OUT);
    }

    private void decide(Election election) {
        HostedPartition partition = election.partition;
        ReplicaSet replicas = election.replicas;
        if (partition.log().isCorrupt()) {
            replaceCorrupt(election);
            return;
        }
        if (election.isUndecided()) {
            if (SteadyClock.nowMs() - election.startMs < MAX_WAIT_MS) {
                return;
            }
            LOG.warn(
                    "{}: no longer waiting for replicas that are fenced or do not respond: {}",
                    partition.log().topicPartition(),
                    election.results);
        }
        var longest = election.results.entrySet().stream()
                .filter(result -> result.getValue().isLonger() && election.isActive(result.getKey()))
                .max(BY_LENGTH)
                .orElse(null);
        if (longest == null) {
            elections.remove(partition);
            lead.accept(partition, replicas);
            return;
        }
        LOG.warn(
                "{}: the log ends at {} here, and at {} on node {}, which takes over as the leader",
                partition.log().topicPartition(),
                partition.log().logEndOffset(),
                longest.getValue().endOffset(),
                longest.getKey());
        handOver(election, longest.getKey());
    }

    /**
     * Chooses the successor for a log that cannot be loaded. With {@code min.insync.replicas} above 1, another replica
     * has each committed record, so the longest of their logs is complete. Otherwise it must reach the known end of this
     * log.
     */
    private void replaceCorrupt(Election election) {
        Map<Integer, CompareLogs.Result> results = election.results;
        boolean allResponded = results.size() == election.replicas.replicas().size() - 1
                && results.values().stream().allMatch(it -> it.error() == Errors.NONE);
        boolean isComplete = election.replicas.minInSyncReplicas() > 1
                && results.values().stream().allMatch(it -> it.endOffset() > 0);
        var best = results.entrySet().stream()
                .filter(it -> it.getValue().endOffset() > 0
                        && (isComplete || it.getValue().isLonger()))
                .max(Comparator.comparing((Map.Entry<Integer, CompareLogs.Result> it) ->
                                it.getValue().isLonger())
                        .thenComparing(BY_LENGTH)
                        .thenComparing(it -> election.isActive(it.getKey())))
                .orElse(null);
        if (allResponded && best != null && election.isActive(best.getKey())) {
            LOG.warn(
                    "{}: the log cannot be loaded here. Node {}, whose log ends at {}, takes over as the leader. {}",
                    election.partition.log().topicPartition(),
                    best.getKey(),
                    best.getValue().endOffset(),
                    isComplete
                            ? "It has all committed records"
                            : "If this node has acknowledged later records just before it stopped, they are lost");
            handOver(election, best.getKey());
        } else if ((allResponded && best == null) || SteadyClock.nowMs() - election.startMs >= MAX_WAIT_MS) {
            LOG.error(
                    "{}: the log cannot be loaded here, and no other replica is known to be complete: {}",
                    election.partition.log().topicPartition(),
                    results);
            elections.remove(election.partition);
            lead.accept(election.partition, election.replicas); // fails, and the replica is reported
        }
    }

    private void handOver(Election election, int successor) {
        HostedPartition partition = election.partition;
        ReplicaSet replicas = election.replicas;
        election.proposal = new IsrChange(
                partition.key().topicId(),
                partition.key().partition(),
                replicas.leaderEpoch(),
                replicas.partitionEpoch(),
                List.of(member(nodeId, replicas), member(successor, replicas)),
                List.of());
    }

    private static IsrMember member(int node, ReplicaSet replicas) {
        return new IsrMember(node, replicas.brokerEpochs().getOrDefault(node, -1L));
    }

    /**
     * Asks the controller to add each replica that has a longer log to its partition's ISR. Each round repeats a
     * request until the metadata shows its result, or that replica is no longer eligible.
     */
    private Future<?> propose(List<Election> round) {
        List<Election> proposing = round.stream()
                .filter(it -> isCurrent(it) && it.proposal != null)
                .toList();
        if (proposing.isEmpty()) {
            return Future.succeededFuture();
        }
        List<IsrChange> changes = proposing.stream().map(it -> it.proposal).toList();
        return submit(new AlterPartition(nodeId, brokerEpoch(), changes)).onSuccess(reply -> {
            if (reply instanceof ControllerReply.PartitionsAltered altered) {
                for (int i = 0; i < altered.partitions().size(); i++) {
                    if (altered.partitions().get(i).outcome().error() == Errors.INELIGIBLE_REPLICA) {
                        proposing.get(i).proposal = null;
                    }
                }
            }
        });
    }

    /**
     * Removes this node from each ISR that a replica with a longer log has now joined, so that the controller elects
     * that replica. If the request is lost, the next round repeats it.
     */
    private Future<?> leaveIsr(List<Election> round) {
        List<FailedReplica> replaced = round.stream()
                .filter(it -> isCurrent(it) && it.replicas.inSyncReplicas().size() > 1)
                .map(it -> new FailedReplica(
                        it.partition.key().topicId(), it.partition.key().partition(), true))
                .toList();
        return replaced.isEmpty()
                ? Future.succeededFuture()
                : submit(new ReportFailedReplicas(nodeId, brokerEpoch(), replaced));
    }

    /** Sends a request to the controller. The future completes on the shard's thread. */
    private Future<ControllerReply> submit(ControllerRequest request) {
        Promise<ControllerReply> reply = ((ContextInternal) vertx.getOrCreateContext()).promise();
        deps.controller().submit(request, REQUEST_TIMEOUT_MS).onComplete(reply);
        return reply.future();
    }

    private long brokerEpoch() {
        return deps.metadata().image().brokerEpoch(nodeId, deps.incarnationId());
    }
}
