// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.tailrace.broker.peer.FormationMachine.Effect;
import io.tailrace.broker.peer.FormationMachine.Round;
import io.tailrace.broker.peer.FormationMessages.Hello;
import io.tailrace.broker.peer.FormationMessages.Join;
import io.tailrace.broker.peer.FormationMessages.Reply;
import io.tailrace.broker.peer.FormationVote.Verdict;
import io.tailrace.broker.peer.NodeAddresses.Claimant;
import io.tailrace.broker.quorum.RatisMetadataLog;
import io.tailrace.cluster.metadata.QuorumView;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a node into its cluster. It finds the other nodes and learns their cluster id, or agrees with them which node starts a
 * new cluster ({@link FormationVote}). Then it asks the leader of the metadata log to admit it, until that succeeds.
 *
 * <p>It also stores the address that each node reports. A node that moved is found again as soon as either side greets the other.
 * Nodes of another cluster are kept apart ({@link ForeignNodes}): their ids mean other nodes here. A second process with the id of
 * a running node is refused ({@link NodeAddresses}).
 *
 * <p>{@link FormationMachine} decides, and this class exchanges the {@link FormationMessages}. Thread-safe.
 */
public final class ClusterFormation {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterFormation.class);

    private static final QuorumView NOTHING = new QuorumView(-1, 0, 0, List.of(), List.of());

    private static final long HELLO_TIMEOUT_MS = 2_000;

    /** A greeting waits for this probe of its sender's old address, so it must end earlier. */
    private static final long PROBE_TIMEOUT_MS = 1_500;

    private static final long JOIN_TIMEOUT_MS = 20_000;

    /** Lets a node into the metadata log, if this node leads it. */
    @FunctionalInterface
    public interface Admission {

        /** @param observes whether the node is never to vote */
        Future<Void> admit(int nodeId, String directoryId, PeerAddress address, boolean observes);
    }

    /**
     * What a node finds out before it opens its data.
     *
     * @param begins whether this node is the first of a new cluster
     */
    public record Identity(Optional<String> clusterId, boolean begins) {}

    private final Vertx vertx;
    private final PeerVerticle peers;
    private final NodeEndpoints self;
    private final PeerNames names;
    private final ForeignNodes foreign;
    private final PeerReleases releases;

    /** Guarded by itself. Use it through {@link #decide} and {@link #update}. */
    private final FormationMachine machine;

    private final NodeAddresses found = new NodeAddresses(this::probe);
    private final Promise<Throwable> refusal = Promise.promise();
    private volatile Consumer<NodeEndpoints> greeting = nobody -> {};
    private volatile BooleanSupplier inTouch = () -> true;
    private volatile Runnable removal = () -> {};
    private volatile @Nullable Supplier<QuorumView> quorum;
    private volatile @Nullable Admission admission;

    /**
     * @param addresses the configured addresses of all nodes; its own may be among them, and a name may stand for many
     * @param nodes how many there are when a cluster begins; 0 for as many as there are addresses in the list
     */
    public ClusterFormation(
            Vertx vertx, PeerVerticle peers, NodeEndpoints self, List<PeerAddress> addresses, int nodes) {
        this(vertx, peers, self, new PeerNames(vertx, addresses, InetAddress::getAllByName), nodes);
    }

    ClusterFormation(Vertx vertx, PeerVerticle peers, NodeEndpoints self, PeerNames names, int nodes) {
        this.vertx = vertx;
        this.peers = peers;
        this.self = self;
        this.machine = new FormationMachine(self, Founders.of(names.listed(), self.address(), nodes));
        this.names = names;
        this.foreign = new ForeignNodes(self.nodeId());
        this.releases = new PeerReleases(peers, self);
        peers.serve(PeerVerticle.HELLO, this::greeted);
        peers.serve(PeerVerticle.JOIN, this::asked);
    }

    /** @param listener called on an event loop for each node that greets this one or answers its greeting */
    public void onGreeting(Consumer<NodeEndpoints> listener) {
        greeting = listener;
    }

    /**
     * @param heartbeatsAccepted while it returns false, HELLO is sent in every round to detect a removal early
     * @param listener called once on an event loop if this node is removed from the metadata log while it runs
     */
    public void onRemoval(BooleanSupplier heartbeatsAccepted, Runnable listener) {
        inTouch = heartbeatsAccepted;
        removal = listener;
    }

    /** This node may disappear at any time: it neither begins a cluster nor votes in the metadata log. Before {@link #identify}. */
    public void onlyObserve() {
        update(FormationMachine::onlyObserve);
    }

    /** This node has data, but has lost its metadata log. A cluster that begins with it would have no topics. Before {@link #identify}. */
    public void onlyJoin() {
        update(FormationMachine::onlyJoin);
    }

    /** Completes with the reason if this node must stop, because its id is in use, its cluster was recovered without it, or its leader is too old. */
    public Future<Throwable> refusal() {
        return refusal.future();
    }

    /** This node was just restored from a backup, so it does not wait for all founders. Call this before {@link #identify}. */
    public void restored() {
        update(FormationMachine::restored);
    }

    /** Returns why this node is not ready, if another cluster serves at its addresses, or another process has its id. From any thread. */
    public Optional<String> conflict() {
        return foreign.conflict().or(() -> decide(FormationMachine::displacement));
    }

    /** Fails if the cluster runs a release that is too old. Call this after {@link #identify}, and before the data is opened. */
    public Future<Void> checkReleases() {
        return names.resolve()
                .compose(
                        listed -> releases.checkCluster(listed.values().stream().flatMap(List::stream)));
    }

    /** Returns true if a node is known to run a release that forms no cluster with this one. */
    public boolean isTooOld(int nodeId) {
        return releases.isTooOld(nodeId);
    }

    /** Where a node said it is. */
    public Optional<PeerAddress> addressOf(int nodeId) {
        return found.of(nodeId);
    }

    /**
     * Finds out which cluster this node belongs to. Does not end before that is known.
     *
     * @param known what the node's data says; empty if it has none
     * @param hasLog whether the node has a part of the metadata log
     */
    public Future<Identity> identify(Optional<String> known, boolean hasLog) {
        if (known.isPresent() && hasLog) {
            update(it -> it.identified(known.get()));
            return Future.succeededFuture(new Identity(known, false));
        }
        Promise<Identity> identified = Promise.promise();
        discover(false, "", identified);
        return identified.future();
    }

    /** @param reported the last reason for waiting that was logged */
    private void discover(boolean candidate, String reported, Promise<Identity> identified) {
        long startMs = nowMs();
        greetAll(candidate).onSuccess(replies -> {
            Optional<String> duplicate = replies.duplicate(self.nodeId());
            if (duplicate.isPresent()) {
                identified.fail(new IOException(duplicate.get()));
                return;
            }
            long endMs = nowMs();
            Verdict verdict = decide(it -> it.discover(replies, candidate, endMs - startMs, endMs));
            switch (verdict) {
                case Verdict.Join it -> {
                    LOG.info("node={} joins cluster {}", self.nodeId(), it.clusterId());
                    identified.complete(new Identity(Optional.of(it.clusterId()), false));
                }
                case Verdict.Begin it -> {
                    LOG.info("node={} begins a cluster", self.nodeId());
                    identified.complete(new Identity(Optional.empty(), true));
                }
                case Verdict.Candidate it ->
                    discoverIn(candidate ? FormationMachine.ROUND_MS : 1, true, reported, identified);
                case Verdict.Wait it -> {
                    if (!it.why().equals(reported)) {
                        LOG.info("node={} waits: {}", self.nodeId(), it.why());
                    }
                    discoverIn(FormationMachine.ROUND_MS, false, it.why(), identified);
                }
            }
        });
    }

    private void discoverIn(long delayMs, boolean candidate, String reported, Promise<Identity> identified) {
        if (decide(FormationMachine::isStopped)) {
            identified.tryFail("the node was stopped before it found its cluster");
            return;
        }
        vertx.timer(delayMs, TimeUnit.MILLISECONDS).onSuccess(any -> discover(candidate, reported, identified));
    }

    /** Sends HELLO to the bootstrap addresses, the leader, and all known nodes. The future never fails. */
    private Future<Replies> greetAll(boolean candidate) {
        Hello hello = decide(it -> it.hello(candidate));
        return names.resolve().compose(listed -> {
            Set<PeerAddress> others = new HashSet<>(found.all().values());
            listed.values().forEach(others::addAll);
            others.addAll(decide(FormationMachine::referred));
            others.remove(self.address());
            Map<PeerAddress, Reply> replies = new ConcurrentHashMap<>();
            List<Future<?>> asked = others.stream()
                    .<Future<?>>map(other -> greet(other, hello, HELLO_TIMEOUT_MS)
                            .onSuccess(reply -> greetPeersIn(reply, hello, others))
                            .compose(reply ->
                                    remember(reply.sender(), reply.clusterId()).map(any -> replies.put(other, reply))))
                    .toList();
            return Future.join(asked)
                    .transform(all -> Future.succeededFuture(new Replies(listed, replies, all.succeeded())));
        });
    }

    /**
     * Greets the further nodes that the leader knows. Two nodes that are not among the bootstrap addresses would
     * otherwise reach each other only after both have joined Hazelcast. The round does not wait for them.
     */
    private void greetPeersIn(Reply reply, Hello hello, Set<PeerAddress> greeted) {
        if (!hello.clusterId().equals(reply.clusterId())) {
            return;
        }
        for (PeerAddress other : reply.fromLeader().peers().orElse(List.of())) {
            if (!greeted.contains(other) && !other.equals(self.address())) {
                greet(other, hello, HELLO_TIMEOUT_MS)
                        .compose(it -> remember(it.sender(), it.clusterId()))
                        .onFailure(gone -> LOG.debug("the node at {} does not answer a greeting", other, gone));
            }
        }
    }

    private Future<Reply> greet(PeerAddress other, Hello hello, long timeoutMs) {
        return peers.call(other, PeerVerticle.HELLO, hello.encode(), timeoutMs).map(Reply::decode);
    }

    /** Stores the sender's address. Returns that of another process instead, if one has the sender's id. */
    private Future<Optional<PeerAddress>> remember(Optional<NodeEndpoints> endpoints, String cluster) {
        update(it -> it.heardFrom(cluster));
        Claimant sender = claimant(endpoints, cluster).orElse(null);
        if (sender == null) {
            return Future.succeededFuture(Optional.empty());
        }
        if (sender.endpoints().nodeId() == self.nodeId()) {
            boolean isDuplicate = new Claimant(self, !clusterId().isEmpty()).excludes(sender);
            return Future.succeededFuture(isDuplicate ? Optional.of(self.address()) : Optional.empty());
        }
        return found.claim(sender).onSuccess(holder -> {
            if (holder.isEmpty()) {
                releases.met(sender.endpoints());
                greeting.accept(sender.endpoints());
            }
        });
    }

    /** Returns the sender of a message, unless it belongs to another cluster. */
    private Optional<Claimant> claimant(Optional<NodeEndpoints> sender, String cluster) {
        boolean isForeign = decide(it -> it.isForeign(cluster));
        return isForeign ? Optional.empty() : sender.map(it -> new Claimant(it, !cluster.isEmpty()));
    }

    private Future<Optional<Claimant>> probe(PeerAddress address) {
        return greet(address, Hello.PROBE, PROBE_TIMEOUT_MS)
                .map(reply -> claimant(reply.sender(), reply.clusterId()))
                .otherwise(Optional.empty());
    }

    private Future<Buffer> greeted(Buffer bytes) {
        Hello hello = Hello.decode(bytes);
        return remember(hello.sender(), hello.clusterId()).map(holder -> {
            QuorumView view = view();
            return decide(it -> it.reply(hello, holder, view, found.all(), nowMs()))
                    .encode();
        });
    }

    private Future<Buffer> asked(Buffer bytes) {
        Join join = Join.decode(bytes);
        Admission door = admission;
        if (door == null) {
            return Future.failedFuture("this node is starting itself");
        }
        if (!clusterId().equals(join.clusterId())) {
            return Future.failedFuture("this is cluster " + clusterId());
        }
        // A node greets before it asks, and only a greeting can change its address.
        PeerAddress known = join.nodeId() == self.nodeId()
                ? self.address()
                : found.of(join.nodeId()).orElse(join.address());
        if (!known.equals(join.address())) {
            return Future.failedFuture("node " + join.nodeId() + " is known at " + known);
        }
        return releases.checkNode(join.nodeId())
                .compose(compatible -> door.admit(join.nodeId(), join.directoryId(), join.address(), join.observes()))
                .map(Buffer.buffer());
    }

    /**
     * Starts taking part: answers greetings with the cluster id, admits other nodes, and asks to be admitted until this node is.
     *
     * @param directoryId of the directory that has this node's metadata log
     */
    public void takePart(String ownClusterId, String directoryId, Supplier<QuorumView> view, Admission door) {
        update(it -> it.takePart(ownClusterId, directoryId));
        quorum = view;
        admission = door;
        participate();
    }

    private void participate() {
        if (decide(FormationMachine::isStopped)) {
            return;
        }
        QuorumView view = view();
        boolean isInTouch = inTouch.getAsBoolean();
        Round round = decide(it -> it.beginRound(view, isInTouch));
        if (!round.greets()) {
            participateIn(round.pauseMs());
            return;
        }
        greetAll(false)
                .compose(replies -> endRound(round, replies))
                .onFailure(this::reportFailedJoin)
                .onComplete(any -> participateIn(round.pauseMs()));
    }

    private Future<Void> endRound(Round round, Replies replies) {
        // The old nodes were not running when this one started, and have since elected one of theirs.
        replies.all()
                .filter(it -> it.isFromLeaderOf(clusterId()) && isTooOld(it.leaderId()))
                .forEach(it -> refusal.tryComplete(PeerReleases.refusal(it.leaderId())));
        QuorumView view = view();
        List<Effect> effects = decide(it -> it.endRound(round, replies, view, found.all()));
        Future<Void> joined = Future.succeededFuture();
        for (Effect effect : effects) {
            switch (effect) {
                case Effect.Refuse it -> refusal.tryComplete(new IOException(it.reason()));
                case Effect.Leave it -> removal.run();
                case Effect.ReportDisplacement it -> LOG.error("node={} is not ready: {}", self.nodeId(), it.reason());
                case Effect.ReportWait it -> LOG.warn("node={} waits: {}", self.nodeId(), it.reason());
                case Effect.AskToJoin it -> joined = join(it.leader(), it.request());
            }
        }
        foreign.update(clusterId(), decide(it -> it.foreignAmong(replies)));
        return joined;
    }

    private Future<Void> join(PeerAddress leader, Join request) {
        return peers.call(leader, PeerVerticle.JOIN, request.encode(), JOIN_TIMEOUT_MS)
                .andThen(result -> update(it -> it.joinEnded(result.succeeded())))
                .mapEmpty();
    }

    private void reportFailedJoin(Throwable failure) {
        // Nodes that start together are admitted one after the other.
        boolean isQueued = RatisMetadataLog.isConcurrentChange(String.valueOf(failure.getMessage()));
        (isQueued ? LOG.atDebug() : LOG.atInfo())
                .log("node={} could not join the cluster yet, retrying: {}", self.nodeId(), failure.getMessage());
    }

    private void participateIn(long delayMs) {
        vertx.timer(delayMs, TimeUnit.MILLISECONDS).onSuccess(later -> participate());
    }

    /** A log that is not open, or broken, has no leader. */
    private QuorumView view() {
        Supplier<QuorumView> view = quorum;
        try {
            return view == null ? NOTHING : view.get();
        } catch (RuntimeException broken) {
            LOG.debug("the state of the metadata log is unavailable", broken);
            return NOTHING;
        }
    }

    public void stop() {
        update(FormationMachine::stop);
    }

    private String clusterId() {
        return decide(FormationMachine::clusterId);
    }

    /** Event loops wait for this lock, so a step must call neither the metadata log nor a listener. */
    private <T> T decide(Function<FormationMachine, T> step) {
        synchronized (machine) {
            return step.apply(machine);
        }
    }

    private void update(Consumer<FormationMachine> step) {
        synchronized (machine) {
            step.accept(machine);
        }
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
