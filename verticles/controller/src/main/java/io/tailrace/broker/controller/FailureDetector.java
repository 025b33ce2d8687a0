// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.broker.time.Metronome;
import io.tailrace.cluster.bus.Addresses;
import io.tailrace.cluster.controller.ControllerConfig;
import io.tailrace.cluster.health.ClusterProblems;
import io.tailrace.cluster.liveness.DiskLatency;
import io.tailrace.cluster.liveness.LeaseGrants;
import io.tailrace.cluster.liveness.LeaseHolder;
import io.tailrace.cluster.liveness.Ping;
import io.tailrace.cluster.liveness.PingSchedule;
import io.tailrace.cluster.liveness.VoterReports;
import io.tailrace.cluster.machine.RunningClock;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.Demotion;
import io.tailrace.cluster.metadata.Lease;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.NodeHealth;
import io.tailrace.cluster.metadata.QuorumView;
import io.tailrace.protocol.health.ClusterHealth;
import io.tailrace.protocol.health.FenceReason;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.health.ProblemCode;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and answers this node's pings, and acts on the results: it keeps the {@link Lease}, reports nodes that a
 * majority of the voters misses, and withdraws this node while its disk hangs. The package
 * {@link io.tailrace.cluster.liveness} makes the decisions.
 *
 * <p>Runs on the controller's context. The public methods are thread-safe.
 */
public final class FailureDetector implements Lease {

    private static final Logger LOG = LoggerFactory.getLogger(FailureDetector.class);

    /** The shortest silence after which a voter reports a node. */
    private static final long MIN_TIMEOUT_MS = 1_000;

    /** The lease counts as lost after this many rounds without it. */
    private static final int LOST_ROUNDS = 4;

    /** A node that has just started is not reported while it waits this long for its first lease. */
    private static final long FIRST_LEASE_MS = 5_000;

    /**
     * The sources of evidence besides the pings.
     *
     * @param membershipSilenceMs returns the age of a node's last heartbeat in the membership service
     */
    public record Sources(DiskProbe disks, IntToLongFunction membershipSilenceMs) {}

    private final Vertx vertx;
    private final int nodeId;
    private final long suspicionMs;
    private final MetadataView images;
    private final MetadataLog log;
    private final Sources sources;
    private final ControllerVerticle controller;
    private final NodeChannel<Ping, Ping.Reply> channel;
    private final RunningClock clock = new RunningClock(2 * Ping.INTERVAL_MS, SteadyClock.nowMs());
    private final LeaseGrants grants;
    private final LeaseHolder holder;
    private final PingSchedule schedule;
    private final VoterReports reports = new VoterReports();
    private final DiskLatency latency = new DiskLatency();

    /** By node, the broker epoch of its last process that is known to have ended. */
    private final Map<Integer, Long> endedEpochs = new ConcurrentHashMap<>();

    /** By node, the broker epoch of a process whose last ping said that its disk hangs. */
    private final Map<Integer, Long> withdrawnEpochs = new ConcurrentHashMap<>();

    private @Nullable Heartbeat heartbeat;
    private @Nullable MessageConsumer<?> consumer;
    private @Nullable Long timerId;

    private boolean isStopped;
    private List<Integer> voters = List.of();
    private volatile List<Integer> unreachable = List.of();
    private volatile Runnable listener = () -> {};
    private volatile boolean expectsAnswers;
    private volatile long heldMs = SteadyClock.nowMs();
    private volatile long diskMs;
    private volatile boolean hasHeld;

    private volatile long expiresMs = LeaseHolder.NEVER;
    private volatile int roundsWithoutLease;
    private volatile boolean isWithdrawn;
    private volatile boolean isHandingOver;
    private volatile Optional<Demotion> demotion = Optional.empty();

    /** @param heartbeatMs the interval of heartbeats; an operator who raises it also gets a more patient detector */
    FailureDetector(
            Vertx vertx,
            ControllerConfig config,
            long heartbeatMs,
            MetadataView images,
            MetadataLog log,
            Sources sources,
            ControllerVerticle controller) {
        this.vertx = vertx;
        this.nodeId = config.nodeId();
        this.suspicionMs = config.liveness().suspicionMs();
        this.images = images;
        this.log = log;
        this.sources = sources;
        this.controller = controller;
        this.channel = NodeChannel.withBuffers(vertx, images, Addresses::ping, Ping.class, Ping.Reply.class);
        long minTimeoutMs = Math.max(MIN_TIMEOUT_MS, heartbeatMs / 2);
        this.grants = new LeaseGrants(minTimeoutMs, Math.max(3 * MIN_TIMEOUT_MS, suspicionMs));
        this.holder = new LeaseHolder(suspicionMs);
        this.schedule = new PingSchedule(nodeId, Math.max(3 * MIN_TIMEOUT_MS, suspicionMs));
    }

    /** Begins to answer pings. */
    void serve() {
        controller
                .context()
                .runOnContext(any -> consumer = channel.serve(nodeId, ping -> Future.succeededFuture(answer(ping))));
    }

    /** Begins to send pings, as soon as the cluster has a second node. A single node never wakes for them. */
    void start(Heartbeat beating) {
        controller.context().runOnContext(any -> {
            heartbeat = beating;
            // The listener runs on this context, so no heartbeat reports an image that it has not handled.
            images.onChange(this::onImage);
            onImage(images.image());
        });
    }

    private void onImage(ClusterImage image) {
        checkDemotion(image);

        if (timerId == null && !isStopped && !isAlone()) {
            heldMs = SteadyClock.nowMs();
            timerId = Metronome.setPeriodic(vertx, Ping.INTERVAL_MS, this::tick);
            pingRound();
        }
    }

    Future<Void> stop() {
        Promise<Void> stopped = Promise.promise();
        controller.context().runOnContext(any -> {
            isStopped = true;
            if (timerId != null) {
                vertx.cancelTimer(timerId);
            }
            Future<Void> silent = consumer == null ? Future.succeededFuture() : consumer.unregister();
            silent.eventually(sources.disks()::close).onComplete(stopped);
        });
        return stopped.future();
    }

    private boolean isAlone() {
        return images.image().brokers().size() <= 1;
    }

    @Override
    public boolean isHeld() {
        return !isHandingOver && isGranted();
    }

    private boolean isGranted() {
        return isAlone() || SteadyClock.nowMs() < expiresMs;
    }

    @Override
    public boolean coversUncommitted() {
        return demotion.isEmpty() && isHeld();
    }

    @Override
    public boolean isLost() {
        return (isWithdrawn || roundsWithoutLease >= LOST_ROUNDS) && !isGranted();
    }

    /** Returns true while this node has given up all its roles, because a disk hangs. */
    public boolean isWithdrawn() {
        return isWithdrawn;
    }

    /** Sets the listener for changes of the {@link #problems}. It must not block. */
    public void onChange(Runnable changed) {
        listener = changed;
    }

    /** Returns why this node serves less than it should, and the nodes that it cannot reach. */
    public List<Problem> problems() {
        String self = "node " + nodeId;
        List<Problem> problems = new ArrayList<>();
        List<Integer> silent = expectsAnswers ? unreachable : List.of();
        if (isWithdrawn) {
            problems.add(ProblemCode.DISK_HUNG.at(
                    nodeId,
                    "the disk of " + sources.disks().suspect() + " does not respond, so other nodes have taken over"));
        } else if (lostMs() > 0) {
            problems.add(ProblemCode.NO_CONTROLLER.at(
                    nodeId,
                    self + " has no lease, because it cannot reach the controller and a majority of the voters"
                            + (silent.isEmpty() ? "" : " (no answer from " + ClusterHealth.names(silent) + ")")));
        }
        demotion.ifPresent(it -> {
            String detail = it == Demotion.SLOW_DISK
                    ? " (a sync in " + sources.disks().suspect() + " takes " + diskMs + " ms)"
                    : silent.isEmpty() ? "" : " (" + ClusterHealth.names(silent) + ")";
            problems.add(
                    ClusterProblems.codeOf(it).at(nodeId, self + " is demoted, because " + it.description() + detail));
        });
        for (int node : silent) {
            BrokerImage broker = images.image().brokers().get(node);
            // Without its lease, this node is more likely cut off than the others are silent.
            if (broker != null && broker.active() && (!isLost() || hasEnded(node))) {
                problems.add(ProblemCode.NODE_UNREACHABLE.at(
                        node,
                        "node " + node + " does not answer the pings of " + self
                                + (hasEnded(node)
                                        ? ", because its process has ended"
                                        : " on the third of its cluster ports")));
            }
        }
        return problems;
    }

    /** Returns for how long the lease has been lost, or 0 if it is not. */
    public long lostMs() {
        long ageMs = Math.max(1, SteadyClock.nowMs() - heldMs);
        return isLost() && (hasHeld || isWithdrawn || ageMs >= FIRST_LEASE_MS) ? ageMs : 0;
    }

    /** Returns the median duration of the last disk probes. */
    public long syncMs() {
        return diskMs;
    }

    /** Returns the term of the metadata log. */
    public long term() {
        return log.term();
    }

    /** Notes that a node's machine refuses connections, so its process has ended. */
    void ended(int node) {
        BrokerImage broker = images.image().brokers().get(node);
        if (broker != null) {
            endedEpochs.put(node, broker.epoch());
        }
        endedEpochs.keySet().retainAll(images.image().brokers().keySet());
    }

    boolean hasEnded(int node) {
        return hasCurrentEpoch(node, endedEpochs);
    }

    private boolean hasCurrentEpoch(int node, Map<Integer, Long> epochs) {
        BrokerImage broker = images.image().brokers().get(node);
        return broker != null && Objects.equals(epochs.get(node), broker.epoch());
    }

    /** Returns the likely reason why a node is fenced, as a clause. */
    public String describeSilence(int node) {
        if (hasEnded(node)) {
            return FenceReason.ENDED.clause();
        }
        if (hasCurrentEpoch(node, withdrawnEpochs)) {
            return FenceReason.HUNG_DISK.clause();
        }
        // Only the controller has a connection to every voter, and would have noticed the end of the process.
        return (images.image().controllerId() == nodeId ? FenceReason.SILENT : FenceReason.UNKNOWN).clause();
    }

    /** Returns the report for the next heartbeat. */
    NodeHealth health() {
        return new NodeHealth(latency.typicalMs(), unreachable);
    }

    /**
     * Suspends the lease until the controller accepts a heartbeat. Called before a request to stop, because its
     * successors may lead before this node learns that the controller has agreed.
     */
    void handOver() {
        isHandingOver = true;
    }

    /** Called when the controller has accepted a heartbeat, and this node has applied the metadata of that moment. */
    void accepted(LeaseHolder.Accepted accepted) {
        isHandingOver = false;
        if (accepted.term() == 0 && images.image().controllerId() == nodeId && !hearsMajority()) {
            return; // a controller accepts its own heartbeats even when it is cut off
        }
        boolean wasHeld = isGranted();
        boolean isNewTerm = accepted.term() != holder.heartbeat().term();
        holder.accepted(accepted);
        expiresMs = holder.expiresMs(voters);
        if (timerId != null && (isNewTerm || (!wasHeld && roundsWithoutLease < LOST_ROUNDS))) {
            pingRound();
        }
    }

    private boolean hearsMajority() {
        List<QuorumView.Member> all = log.describe().voters();
        return all.stream()
                        .filter(it -> it.silentMs() >= 0 && it.silentMs() < suspicionMs)
                        .count()
                > all.size() / 2;
    }

    private Ping.Reply answer(Ping ping) {
        long runningMs = clock.at(SteadyClock.nowMs());
        long leaseMs = grants.grant(ping, runningMs);
        if (ping.withdraws()) {
            withdrawnEpochs.put(ping.nodeId(), ping.brokerEpoch());
        } else {
            withdrawnEpochs.remove(ping.nodeId());
        }
        Map<Integer, Long> missing = grants.missing(runningMs, sources.membershipSilenceMs());
        return new Ping.Reply(
                log.term(), voters.isEmpty() ? log.voterIds() : voters, leaseMs, missing, latency.currentMs(runningMs));
    }

    private void tick() {
        long nowMs = SteadyClock.nowMs();
        long runningMs = clock.at(nowMs);
        grants.retain(images.image().brokers().keySet(), runningMs);
        checkDisks(nowMs, runningMs);
        checkLease();
        pingRound();
        // The term is 0 beside an earlier release, which answers no pings.
        expectsAnswers = holder.heartbeat().term() > 0;
        List<Integer> silent = schedule.unreachable(runningMs);
        if (!silent.equals(unreachable) || holder.needsHeartbeat(nowMs)) {
            unreachable = silent;
            beatNow();
        }
    }

    private void checkDisks(long nowMs, long runningMs) {
        if (latency.startProbe(runningMs)) {
            sources.disks().run().onComplete(done -> {
                if (done.failed() && !isStopped) {
                    LOG.error("node={} cannot probe its disks", nodeId, done.cause());
                }
                latency.probed(done.succeeded() ? done.result() : 0, clock.at(SteadyClock.nowMs()));
                diskMs = latency.typicalMs();
            });
        }
        boolean withdraws = latency.shouldWithdraw(
                () -> reports.hasHealthyMajority(voters, DiskLatency.HEALTHY_MS, nowMs), runningMs);
        if (withdraws || isWithdrawn) {
            holder.withdraw(nowMs);
            expiresMs = LeaseHolder.NEVER;
        }
        if (withdraws != isWithdrawn) {
            isWithdrawn = withdraws;
            beatNow();
            listener.run();
        }
    }

    private void checkLease() {
        int before = roundsWithoutLease;
        roundsWithoutLease = isGranted() ? 0 : Math.min(LOST_ROUNDS, before + 1);
        if (roundsWithoutLease == 0) {
            hasHeld = true;
            heldMs = SteadyClock.nowMs();
        }
        if ((roundsWithoutLease == LOST_ROUNDS) != (before == LOST_ROUNDS)) {
            listener.run();
        }
    }

    private void checkDemotion(ClusterImage image) {
        Optional<Demotion> now = Demotion.of(nodeId, image);
        if (!now.equals(demotion)) {
            demotion = now;
            controller.context().runOnContext(any -> beatNow()); // the controller waits for it
            listener.run();
        }
    }

    private void beatNow() {
        if (heartbeat != null) {
            heartbeat.beatNow();
        }
    }

    private void pingRound() {
        long sentMs = SteadyClock.nowMs();
        long runningMs = clock.at(sentMs);
        voters = log.voterIds();
        long brokerEpoch = heartbeat == null ? -1 : heartbeat.brokerEpoch();
        LeaseHolder.Accepted before = holder.heartbeat();
        boolean isGrantedByAll = holder.isGrantedByAll(voters, sentMs);
        for (PingSchedule.Target target : schedule.nextRound(
                images.image(), voters, isGrantedByAll, it -> grants.hears(it, runningMs), runningMs)) {
            Ping ping = new Ping(nodeId, brokerEpoch, isWithdrawn, target.followsSkip());
            // A failed ping needs no handling: the lease expires, and the schedule counts the node as unreachable.
            channel.askEvenIfFenced(target.nodeId(), ping, LeaseGrants.MAX_LEASE_MS)
                    .onSuccess(reply -> answered(target.nodeId(), sentMs, before, reply));
        }
        answered(nodeId, sentMs, before, answer(new Ping(nodeId, brokerEpoch, isWithdrawn, false)));
    }

    private void answered(int node, long sentMs, LeaseHolder.Accepted before, Ping.Reply reply) {
        schedule.answered(node);
        if (isStopped || !voters.contains(node) || !reply.voters().equals(voters)) {
            return;
        }
        long nowMs = SteadyClock.nowMs();
        reports.add(node, sentMs, reply);
        if (!isWithdrawn && holder.granted(node, sentMs, before, reply, nowMs)) {
            beatNow();
        }
        expiresMs = holder.expiresMs(voters);
        reply.missing().forEach((other, brokerEpoch) -> {
            if (other != nodeId) {
                reports.missing(other, brokerEpoch, voters, log.term(), nowMs).ifPresent(this::act);
            }
        });
    }

    private void act(VoterReports.Missing missing) {
        int controllerId = images.image().controllerId();
        if (controllerId == nodeId) {
            controller.missed(missing);
        } else if (controllerId == missing.nodeId() && !isWithdrawn) {
            log.replaceLeader(controllerId);
        }
    }
}
