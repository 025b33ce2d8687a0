// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication.sim;

import io.tailrace.cluster.machine.MachineRunner;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.replication.FetchAnswer;
import io.tailrace.cluster.replication.FetchPosition;
import io.tailrace.cluster.replication.FollowerEffect;
import io.tailrace.cluster.replication.FollowerEvent;
import io.tailrace.cluster.replication.FollowerLog;
import io.tailrace.cluster.replication.FollowerReplica;
import io.tailrace.cluster.replication.HighWatermark;
import io.tailrace.cluster.replication.LeaderEffect;
import io.tailrace.cluster.replication.LeaderEvent;
import io.tailrace.cluster.replication.LeaderReplica;
import io.tailrace.cluster.replication.LocalLogs;
import io.tailrace.cluster.replication.ReplicaRoles;
import io.tailrace.cluster.replication.ReplicaSet;
import io.tailrace.cluster.replication.RoleEffect;
import io.tailrace.cluster.replication.RoleEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** One node: the host of the machines of its replica. What it keeps over a crash are its log and the note of a clean shutdown. */
final class SimNode extends SimProcess implements LocalLogs {

    static final long LAG_MS = 400;
    private static final long LONG_POLL_MS = 25;
    private static final int MAX_ENTRIES = 16;
    private static final short ALL = -1;

    /** An append that waits. */
    private record Ticket(long value, short acks, long offset) {}

    private final SimLog log = new SimLog();
    /** What the metadata log on this node holds. */
    private final List<ClusterImage> history = new ArrayList<>();

    /** The topic of the log on disk; null if there is none. */
    private TopicIdPartition stored;

    /** The topic of the open log; null if there is none. */
    private TopicIdPartition open;

    private ReplicaRoles roles;
    private MachineRunner<RoleEvent, RoleEffect> runner;
    private LeaderReplica<Ticket> leader = new LeaderReplica<>(0, new HighWatermark(0), LAG_MS);
    private FollowerReplica follower = new FollowerReplica(log, new HighWatermark(0));
    private HighWatermark highWatermark = new HighWatermark(0);
    private List<SimLog.Entry> arrived = List.of();
    private SimSyncs syncs;
    private boolean corrupt;
    private SimSession sessions;

    SimNode(int id, SimCluster cluster) {
        super(id, cluster);
    }

    SimLog log() {
        return log;
    }

    long highWatermark() {
        return highWatermark.offset();
    }

    /** The end of what a leader may count on. */
    long safeEndOffset() {
        return cluster.plan().lossy() ? log.logEndOffset() : log.durableEndOffset();
    }

    boolean isLate() {
        return isUp() && follower.isLate();
    }

    boolean isLeading() {
        return isUp() && leader.isLeading();
    }

    /** Whether the controller has heard of all that happened to this node's disk. */
    boolean isWhatTheControllerKnows() {
        BrokerImage known = cluster.controller().image().brokers().get(id);
        return !cluster.plan().lossy() || (isUp() && known != null && known.epoch() == brokerEpoch());
    }

    // ---- life

    void start() {
        begin();
        sessions = new SimSession(this, cluster);
        syncs = new SimSyncs(this, log, this::onSynced);
        corrupt = false;
        open = null;
        hostLog();
        roles = new ReplicaRoles(id, incarnationId(), this, any -> true, this::minInSyncReplicas);
        runner = new MachineRunner<>(new MutantRoles(roles, this, incarnationId(), cluster.mutant()), this::perform);
        if (cluster.plan().hardStarts()) {
            history.forEach(old -> feed(new RoleEvent.ImageChanged(old)));
        }
        if (cluster.mutant() == Mutant.LEAD_BEFORE_REGISTRATION) {
            onImage(cluster.controller().image());
        }
        register();
        tick();
        heartbeat();
    }

    /** What is not durable may be lost, from some record on. */
    void crash() {
        long kept = log.durableEndOffset();
        long end = log.logEndOffset();
        if (cluster.plan().lossy()) {
            kept = Math.max(log.logStartOffset(), end - cluster.disk().nextInt(6));
        }
        noteCrash();
        stop();
        log.crash(kept + cluster.disk().nextInt((int) (end - kept) + 1));
    }

    void shutDown() {
        log.syncedTo(log.logEndOffset(), log.cuts());
        noteCleanShutdown();
        stop();
    }

    private void stop() {
        end();
        leader = new LeaderReplica<>(0, new HighWatermark(0), LAG_MS);
    }

    private void tick() {
        if (leader.isLeading()) {
            lead(new LeaderEvent.Ticked<>(log.logEndOffset()));
            cluster.plan().trim(this);
        }
        feed(new RoleEvent.Ticked());
        pump();
        report();
        after(LAG_MS / 4, this::tick);
    }

    /** Some of the log is found to be corrupt. It can be read all the same here: what counts is that it goes. */
    void rot() {
        receive(() -> {
            corrupt = open != null;
            feed(new RoleEvent.Ticked());
            report();
        });
    }

    /** Reports a failed replica to the controller. */
    private void report() {
        TopicIdPartition failed =
                corrupt ? open : roles.unopened().stream().findFirst().orElse(null);
        if (failed != null && brokerEpoch() >= 0 && roles.isToBeReported(failed, true, corrupt)) {
            var replica = new ControllerRequest.FailedReplica(failed.topicId(), failed.partition(), true);
            ask(new ControllerRequest.ReportFailedReplicas(id, brokerEpoch(), List.of(replica)), reply -> {}, () -> {});
        }
    }

    // ---- roles

    @Override
    long imageVersion() {
        return roles.image().version();
    }

    @Override
    void onImage(ClusterImage newest) {
        if (newest.version() <= roles.image().version() || !(cluster.plan().hardStarts() || isRegisteredIn(newest))) {
            return;
        }
        history.add(newest);
        feed(new RoleEvent.ImageChanged(newest));
        newest.topic(SimController.TOPIC).ifPresent(topic -> {
            long delayMs = cluster.firstRequestAfterMs();
            if (delayMs == 0) {
                want(topic);
            } else {
                after(delayMs, () -> want(topic));
            }
        });
        pump();
    }

    private boolean isRegisteredIn(ClusterImage newest) {
        BrokerImage self = newest.brokers().get(id);
        return cluster.mutant() == Mutant.LEAD_BEFORE_REGISTRATION || (self != null && self.epoch() == brokerEpoch());
    }

    /** A client or a follower needs the partition. */
    private void want(TopicImage topic) {
        feed(new RoleEvent.Wanted(SimController.partition(topic), true));
    }

    private void feed(RoleEvent event) {
        runner.feed(event, cluster.clock().nowMs());
    }

    private void perform(RoleEffect effect, long nowMs) {
        switch (effect) {
            case RoleEffect.Open it -> {
                if (stored == null && cluster.isDiskFull()) {
                    feed(new RoleEvent.OpenFailed(it.partition()));
                    return;
                }
                stored = it.partition();
                open = it.partition();
                hostLog();
                feed(new RoleEvent.Opened(it.partition()));
            }
            case RoleEffect.Update it -> {}
            case RoleEffect.Lead it -> beginToLead(it.replicas());
            case RoleEffect.LeadOn it -> lead(new LeaderEvent.ReplicasChanged<>(it.replicas()));
            case RoleEffect.Follow it -> {
                lead(new LeaderEvent.Resigned<>(Errors.NOT_LEADER_OR_FOLLOWER));
                if (cluster.mutant() == Mutant.TRUNCATE_TO_HIGH_WATERMARK
                        && it.leaderEpoch() > follower.leaderEpoch()) {
                    log.truncate(Math.max(log.logStartOffset(), highWatermark.offset()));
                }
                follow(new FollowerEvent.Followed(it.leaderId(), it.leaderEpoch(), it.late()));
            }
            case RoleEffect.StandBy it -> giveUpRole(Errors.NOT_LEADER_OR_FOLLOWER);
            case RoleEffect.Close it -> {
                giveUpRole(it.why());
                open = null;
            }
            case RoleEffect.Delete it -> {
                if (it.partition().equals(stored)) {
                    stored = null;
                    corrupt = false;
                    log.restartAt(0);
                    hostLog();
                }
            }
        }
    }

    private void beginToLead(ReplicaSet replicas) {
        follow(new FollowerEvent.Unfollowed());
        cluster.oracle().leads(this, replicas.leaderEpoch());
        log.startEpoch(replicas.leaderEpoch());
        long epochStart = cluster.mutant() == Mutant.EXPAND_BELOW_EPOCH_START ? 0 : log.logEndOffset();
        lead(new LeaderEvent.Elected<>(replicas, epochStart, safeEndOffset()));
        sync();
    }

    private void giveUpRole(Errors why) {
        lead(new LeaderEvent.Resigned<>(why));
        follow(new FollowerEvent.Unfollowed());
    }

    private void hostLog() {
        highWatermark = new HighWatermark(log.logStartOffset());
        leader = new LeaderReplica<>(id, highWatermark, LAG_MS);
        follower = new FollowerReplica(view(), highWatermark);
    }

    private int minInSyncReplicas(ClusterImage image, TopicImage topic) {
        return cluster.mutant() == Mutant.IGNORE_MIN_IN_SYNC
                ? 1
                : Integer.parseInt(topic.configs().getOrDefault("min.insync.replicas", "1"));
    }

    @Override
    public void forEach(BiConsumer<Uuid, TopicPartition> visitor) {
        if (stored != null) {
            visitor.accept(stored.topicId(), stored.topicPartition());
        }
    }

    @Override
    public Uuid topicId(TopicPartition name) {
        return stored == null ? null : stored.topicId();
    }

    @Override
    public boolean isCorrupt(TopicIdPartition partition) {
        return corrupt;
    }

    /** The partition that is open here. */
    Optional<TopicIdPartition> partition() {
        return Optional.ofNullable(open);
    }

    // ---- leading

    void produce(long value, short acks) {
        if (leader.isLeading()) {
            boolean early = cluster.mutant() == Mutant.ACKNOWLEDGE_BEFORE_REPLICATION && acks == ALL;
            short asked = early ? 1 : acks;
            lead(new LeaderEvent.AppendRequested<>(new Ticket(value, asked, log.logEndOffset()), asked, -1));
        }
    }

    private void lead(LeaderEvent<Ticket> event) {
        for (LeaderEffect<Ticket> effect : leader.step(event, cluster.clock().nowMs())) {
            switch (effect) {
                case LeaderEffect.Append<Ticket> append -> append(append.ticket());
                case LeaderEffect.Acknowledge<Ticket> acknowledge -> acknowledged(acknowledge.ticket());
                case LeaderEffect.Refuse<Ticket> refuse ->
                    cluster.clock().note(refuse.ticket().value());
                case LeaderEffect.AdvanceHighWatermark<Ticket> advance -> committed(advance.highWatermark());
                case LeaderEffect.AlterIsr<Ticket> alter -> alter(alter);
                case LeaderEffect.Answer<Ticket> answer -> sessions.onNews(answer);
            }
        }
    }

    private void committed(long offset) {
        boolean isNew = offset > cluster.oracle().committedEnd();
        cluster.oracle().highWatermark(this, leader.leaderEpoch(), offset);
        if (isNew
                && cluster.plan().late()
                && !cluster.plan().moves()
                && !cluster.plan().rots()) {
            TopicImage topic = roles.image().topic(SimController.TOPIC).orElseThrow();
            cluster.oracle().onDisks(this, offset, minInSyncReplicas(roles.image(), topic), cluster.nodes());
        }
    }

    private void append(Ticket ticket) {
        SimLog.Entry entry = new SimLog.Entry(leader.leaderEpoch(), ticket.value());
        cluster.oracle().appended(this, log.logEndOffset(), entry);
        log.append(entry);
        sync();
        lead(new LeaderEvent.Staged<>(ticket, ticket.acks(), log.logEndOffset()));
        lead(new LeaderEvent.LogChanged<>());
    }

    private void acknowledged(Ticket ticket) {
        cluster.clock().note(ticket.value());
        if (ticket.acks() == ALL || cluster.mutant() == Mutant.ACKNOWLEDGE_BEFORE_REPLICATION) {
            cluster.oracle().acknowledged(this, ticket.offset(), ticket.value());
        }
    }

    private void alter(LeaderEffect.AlterIsr<Ticket> alter) {
        ControllerRequest.IsrChange change = SimController.isrChange(stored.topicId(), alter);
        if (cluster.mutant() == Mutant.SHRINK_BEFORE_COMMIT) {
            MutantRoles.shrunk(roles.image(), alter, change.isr()).ifPresent(this::lead);
        }
        ask(
                new ControllerRequest.AlterPartition(id, roles.brokerEpoch(), List.of(change)),
                reply -> {
                    onImage(cluster.controller().image());
                    lead(new LeaderEvent.AlterIsrAnswered<>(
                            alter.leaderEpoch(), alter.partitionEpoch(), SimController.isrError(reply)));
                },
                () -> lead(new LeaderEvent.AlterIsrAnswered<>(
                        alter.leaderEpoch(), alter.partitionEpoch(), Errors.REQUEST_TIMED_OUT)));
    }

    /** Drops the oldest records, as retention does: never at or above the high watermark. */
    void trimTo(long offset) {
        if (offset > log.logStartOffset() && offset <= highWatermark.offset()) {
            log.advanceStart(offset);
            lead(new LeaderEvent.LogChanged<>());
        }
    }

    // ---- following

    private FollowerLog view() {
        return switch (cluster.mutant()) {
            case CLAIM_UNSYNCED -> new MutantView(log, true);
            case NO_DIVERGENCE_CHECK -> new MutantView(log, false);
            default -> cluster.plan().lossy() ? new MutantView(log, true) : log;
        };
    }

    void follow(FollowerEvent event) {
        for (FollowerEffect effect : follower.step(event, cluster.clock().nowMs())) {
            switch (effect) {
                case FollowerEffect.Truncate truncate -> {
                    cluster.oracle().truncated(this, truncate.offset(), truncate.belowHighWatermark());
                    log.truncate(truncate.offset());
                }
                case FollowerEffect.RestartAt restart -> {
                    cluster.oracle().truncated(this, restart.offset(), restart.belowHighWatermark());
                    log.restartAt(restart.offset());
                }
                case FollowerEffect.Append append -> {
                    arrived.forEach(log::append);
                    arrived = List.of();
                    after(0, () -> follow(new FollowerEvent.Written()));
                    sync();
                }
                case FollowerEffect.Sync sync -> sync();
                case FollowerEffect.AdvanceHighWatermark advance ->
                    cluster.oracle().followerHighWatermark(this, advance.highWatermark());
                case FollowerEffect.AdvanceLogStart advance -> log.advanceStart(advance.offset());
            }
        }
    }

    SimSession sessions() {
        return sessions;
    }

    /** A position that the leader does not keep is sent again. */
    void sendAgain(int leaderId, boolean isFailure) {
        FetchPosition asked = follower.asked();
        if (asked != null && follower.leaderId() == leaderId) {
            follow(isFailure ? new FollowerEvent.Unanswered(asked) : new FollowerEvent.Recalled());
            after(210, this::pump);
        }
    }

    /** Asks the leader, if there is something to ask. */
    void pump() {
        if (brokerEpoch() < 0) {
            return;
        }
        if (cluster.isInSessions()) {
            sessions.pump(follower);
            return;
        }
        follower.position(cluster.clock().nowMs()).ifPresent(position -> {
            follow(new FollowerEvent.Asked(position));
            int to = follower.leaderId();
            long epoch = brokerEpoch();
            cluster.network().send(id, to, () -> {
                SimNode other = cluster.node(to);
                other.receive(() -> other.onFetch(this, epoch, position, true));
            });
            after(TIMEOUT_MS, () -> {
                follow(new FollowerEvent.Unanswered(position));
                pump();
            });
            after(TIMEOUT_MS + 210, this::pump);
        });
    }

    private void onFetch(SimNode from, long fromBrokerEpoch, FetchPosition position, boolean mayWait) {
        SimSession.Answered found = look(from.id(), fromBrokerEpoch, new SimSession.Told(position, -1), null);
        if (found.isNothing() && mayWait) {
            after(LONG_POLL_MS, () -> onFetch(from, fromBrokerEpoch, position, false));
        } else {
            cluster.network()
                    .send(
                            id,
                            from.id(),
                            () -> from.receive(() -> {
                                from.onAnswer(found);
                                from.pump();
                            }));
        }
    }

    /** Takes in a follower's position; null if it is kept. */
    SimSession.Answered look(int from, long fromBrokerEpoch, SimSession.Told told, LeaderEvent.Keeping keeping) {
        if (open == null) {
            roles.image().topic(SimController.TOPIC).ifPresent(this::want);
        }
        SimSession.Answered found = read(told);
        if (found.answer().error() == Errors.NONE && found.answer().diverging() == null) {
            FetchPosition position = told.position();
            lead(new LeaderEvent.FollowerFetched<>(
                    from,
                    fromBrokerEpoch,
                    position.leaderEpoch(),
                    position.fetchOffset(),
                    log.logEndOffset(),
                    position.logStartOffset(),
                    position.logStartOffset() < log.logStartOffset() ? null : keeping,
                    cluster.mutant() == Mutant.LATE_COPY_CLAIMS_SYNC
                            ? position.fetchOffset()
                            : position.syncedOffset()));
            return keeping != null && leader.keeps(from) ? null : read(told);
        }
        return found;
    }

    /** What a follower is answered that is there. */
    SimSession.Answered read(SimSession.Told told) {
        FetchPosition position = told.position();
        Errors error = leader.check(position.leaderEpoch());
        if (error != Errors.NONE) {
            return new SimSession.Answered(told, FetchAnswer.refused(error), List.of());
        }
        return log.answer(told, highWatermark.offset(), MAX_ENTRIES);
    }

    void onAnswer(SimSession.Answered answered) {
        FetchPosition position = answered.told().position();
        FetchAnswer answer = answered.answer();
        if (cluster.mutant() == Mutant.HIGH_WATERMARK_BEFORE_DIVERGENCE && answer.diverging() != null) {
            follow(new FollowerEvent.Answered(
                    position, new FetchAnswer(Errors.NONE, answer.highWatermark(), answer.logStartOffset(), null, -1)));
            follow(new FollowerEvent.Asked(position));
        }
        arrived = answered.entries();
        follow(new FollowerEvent.Answered(position, answer));
        arrived = List.of();
    }

    // ---- the disk

    private void sync() {
        syncs.sync(follower.isLate());
    }

    private void onSynced() {
        lead(new LeaderEvent.Synced<>(safeEndOffset()));
        follow(new FollowerEvent.Synced());
        sync();
        pump();
    }

    @Override
    public String toString() {
        return name() + "/" + brokerEpoch() + " v" + imageVersion() + " " + log + " hw=" + highWatermark.offset()
                + (leader.isLeading() ? " leads " + leader.leaderEpoch() : "");
    }
}
