// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.tailrace.broker.peer.FormationVote.Response;
import io.tailrace.broker.peer.FormationVote.Round;
import io.tailrace.broker.peer.FormationVote.Verdict;
import io.tailrace.cluster.metadata.QuorumView;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a node into its cluster. It finds the other nodes and learns their cluster id, or agrees with them which node starts a
 * new cluster ({@link FormationVote}). Then it asks the leader of the metadata log to admit it, until that succeeds.
 *
 * <p>It also stores the address that each node reports. A node that moved is found again as soon as either side greets the other.
 * Nodes of another cluster are kept apart ({@link ForeignNodes}): their ids mean other nodes here.
 *
 * <p>Messages are small JSON objects: {@code HELLO {nodeId, address, bus, tls, clusterId, candidate}} is answered by {@code {nodeId, address, bus, tls, clusterId,
 * consent, founders, leaderId, leaderAddress}}, to which the leader adds {@code absentInTerm} if the sender is no member of the metadata log;
 * {@code JOIN {nodeId, directoryId, address, clusterId, observes}} by an empty object, or by a failure as a text.
 */
public final class ClusterFormation {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterFormation.class);

    private static final QuorumView NOTHING = new QuorumView(-1, 0, 0, List.of(), List.of());

    private static final long ROUND_MS = 300;
    private static final long HELLO_TIMEOUT_MS = 2_000;
    private static final long JOIN_TIMEOUT_MS = 20_000;

    /** The interval after this node has joined, to notice that it was removed or that a node has moved. */
    private static final long GREETING_MS = 5_000;

    private static final long REPORTED_WAIT_MS = 10_000;

    /** While all nodes answered last time and there is a leader, only one greeting in this many is sent. */
    private static final int GREETINGS_SPARED = 12;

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

    /**
     * A node's response to a greeting.
     *
     * @param leaderAddress empty if that node leads, or does not know the address
     * @param absentInTerm the term of that node if it leads the metadata log and this node is no member; otherwise -1
     */
    private record Reply(
            Optional<NodeEndpoints> endpoints,
            String clusterId,
            boolean consents,
            int founders,
            int leaderId,
            Optional<PeerAddress> leaderAddress,
            long absentInTerm) {}

    /**
     * The responses to one round of greetings.
     *
     * @param listed the addresses that each configured one stands for
     * @param complete whether every address responded
     */
    private record Replies(
            Map<PeerAddress, List<PeerAddress>> listed, Map<PeerAddress, Reply> byAddress, boolean complete) {}

    private final Vertx vertx;
    private final PeerVerticle peers;
    private final NodeEndpoints self;
    private final PeerNames names;
    private final ForeignNodes foreign;
    private final FormationVote vote;
    private final Map<Integer, PeerAddress> found = new ConcurrentHashMap<>();
    private volatile Consumer<NodeEndpoints> greeting = nobody -> {};
    private volatile BooleanSupplier inTouch = () -> true;
    private volatile Runnable removal = () -> {};
    private volatile String clusterId = "";
    private volatile @Nullable Supplier<QuorumView> quorum;
    private volatile @Nullable Admission admission;
    private volatile boolean stopped;
    private volatile boolean observes;

    /** The leader addresses from the last HELLO responses. The bootstrap list may not contain the leader. */
    private volatile Set<PeerAddress> referred = Set.of();

    /** Greetings still to be left out. */
    private volatile int spared;

    /**
     * True once this process has joined the metadata log. The local log alone does not prove that, because the node may
     * have been unregistered while it was down.
     */
    private volatile boolean hasJoined;

    /** A leader contacts a node before it admits it. If it then gives up, the node has a leader, and its old log may name it. */
    private volatile boolean lastJoinFailed;

    private String lastReason = "";

    /** How long this node has been without a leader of the metadata log, by its rounds. */
    private volatile long waitedMs;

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
        this.vote = new FormationVote(self.nodeId(), Founders.of(names.listed(), self.address(), nodes));
        this.names = names;
        this.foreign = new ForeignNodes(self.nodeId());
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
        observes = true;
    }

    /** This node was just restored from a backup, so it does not wait for all founders. Call this before {@link #identify}. */
    public void restored() {
        synchronized (vote) {
            vote.restored();
        }
    }

    /** Returns why this node is not ready, if another cluster serves at its configured addresses. From any thread. */
    public Optional<String> conflict() {
        return foreign.conflict();
    }

    /** Where a node said it is. */
    public Optional<PeerAddress> addressOf(int nodeId) {
        return Optional.ofNullable(found.get(nodeId));
    }

    /**
     * Finds out which cluster this node belongs to. Does not end before that is known.
     *
     * @param known what the node's data says; empty if it has none
     * @param hasLog whether the node has a part of the metadata log
     */
    public Future<Identity> identify(Optional<String> known, boolean hasLog) {
        if (known.isPresent() && hasLog) {
            clusterId = known.get();
            return Future.succeededFuture(new Identity(known, false));
        }
        Promise<Identity> identified = Promise.promise();
        round(false, identified);
        return identified.future();
    }

    private void round(boolean candidate, Promise<Identity> identified) {
        long startNanos = System.nanoTime();
        greetAll(candidate).onSuccess(replies -> {
            long nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
            long tookMs = nowMs - TimeUnit.NANOSECONDS.toMillis(startNanos);
            Verdict verdict;
            synchronized (vote) {
                verdict = vote.verdict(new Round(responses(replies), silent(replies), candidate, tookMs), nowMs);
            }
            if (observes && !(verdict instanceof Verdict.Join)) {
                verdict = new Verdict.Wait("there is no cluster yet, and a node without storage begins none");
            }
            switch (verdict) {
                case Verdict.Join it -> {
                    clusterId = it.clusterId();
                    LOG.info("node={} joins cluster {}", self.nodeId(), it.clusterId());
                    identified.complete(new Identity(Optional.of(it.clusterId()), false));
                }
                case Verdict.Begin it -> {
                    LOG.info("node={} begins a cluster", self.nodeId());
                    identified.complete(new Identity(Optional.empty(), true));
                }
                case Verdict.Candidate it -> again(true, candidate ? ROUND_MS : 1, identified);
                case Verdict.Wait it -> {
                    if (!it.why().equals(lastReason)) {
                        lastReason = it.why();
                        LOG.info("node={} waits: {}", self.nodeId(), it.why());
                    }
                    again(false, ROUND_MS, identified);
                }
            }
        });
    }

    private void again(boolean candidate, long delayMs, Promise<Identity> identified) {
        if (stopped) {
            identified.tryFail("the node was stopped before it found its cluster");
            return;
        }
        vertx.timer(delayMs, TimeUnit.MILLISECONDS).onSuccess(any -> round(candidate, identified));
    }

    /** Sends HELLO to the bootstrap addresses, the leader, and all known nodes. The future never fails. */
    private Future<Replies> greetAll(boolean candidate) {
        JsonObject hello = self.toJson().put("clusterId", clusterId).put("candidate", candidate);
        return names.resolve().compose(listed -> {
            Set<PeerAddress> others = new HashSet<>(found.values());
            listed.values().forEach(others::addAll);
            others.addAll(referred);
            others.remove(self.address());
            Map<PeerAddress, Reply> replies = new ConcurrentHashMap<>();
            List<Future<?>> asked = others.stream()
                    .<Future<?>>map(other -> peers.call(other, PeerVerticle.HELLO, hello.toBuffer(), HELLO_TIMEOUT_MS)
                            .map(bytes -> replies.put(other, readReply(bytes))))
                    .toList();
            return Future.join(asked)
                    .transform(all -> Future.succeededFuture(new Replies(listed, replies, all.succeeded())));
        });
    }

    /** A node that responds at several addresses counts once, and this node not at all. */
    private List<Response> responses(Replies replies) {
        Map<Integer, Response> byNode = new LinkedHashMap<>();
        for (Reply reply : replies.byAddress().values()) {
            reply.endpoints()
                    .filter(endpoints -> endpoints.nodeId() != self.nodeId()
                            || !reply.clusterId().isEmpty())
                    .ifPresent(endpoints -> byNode.merge(
                            endpoints.nodeId(),
                            new Response(endpoints.nodeId(), reply.clusterId(), reply.consents(), reply.founders()),
                            (one, other) -> one.consents() || !one.clusterId().isEmpty() ? one : other));
        }
        return List.copyOf(byNode.values());
    }

    /** Returns the configured addresses behind which no node responded. */
    private List<PeerAddress> silent(Replies replies) {
        return replies.listed().entrySet().stream()
                .filter(name -> !name.getKey().equals(self.address())
                        && name.getValue().stream()
                                .noneMatch(it -> it.equals(self.address())
                                        || replies.byAddress().containsKey(it)))
                .map(Map.Entry::getKey)
                .toList();
    }

    private Reply readReply(Buffer bytes) {
        JsonObject reply = json(bytes);
        remember(reply);
        return new Reply(
                NodeEndpoints.of(reply),
                reply.getString("clusterId", ""),
                Boolean.TRUE.equals(reply.getBoolean("consent")),
                Objects.requireNonNullElse(reply.getInteger("founders"), 0),
                Objects.requireNonNullElse(reply.getInteger("leaderId"), -1),
                Optional.ofNullable(reply.getString("leaderAddress")).map(PeerAddress::parse),
                Objects.requireNonNullElse(reply.getLong("absentInTerm"), -1L));
    }

    private boolean isForeign(String otherClusterId) {
        String own = clusterId;
        return !own.isEmpty() && !otherClusterId.isEmpty() && !own.equals(otherClusterId);
    }

    private void remember(JsonObject message) {
        if (isForeign(message.getString("clusterId", ""))) {
            spared = 0;
            return;
        }
        NodeEndpoints.of(message)
                .filter(endpoints -> endpoints.nodeId() != self.nodeId())
                .ifPresent(endpoints -> {
                    found.put(endpoints.nodeId(), endpoints.address());
                    greeting.accept(endpoints);
                });
    }

    private static JsonObject json(Buffer bytes) {
        try {
            return bytes.length() == 0 ? new JsonObject() : bytes.toJsonObject();
        } catch (DecodeException | ClassCastException e) {
            throw new IllegalArgumentException("not a message of a node: " + e.getMessage(), e);
        }
    }

    private Future<Buffer> greeted(Buffer bytes) {
        JsonObject hello = json(bytes);
        int nodeId = Objects.requireNonNullElse(hello.getInteger("nodeId"), -1);
        remember(hello);
        if (observes && clusterId.isEmpty()) {
            return Future.succeededFuture(new JsonObject().toBuffer()); // not one of those that could begin a cluster
        }
        JsonObject reply = self.toJson();
        synchronized (vote) {
            boolean consents = clusterId.isEmpty()
                    && Boolean.TRUE.equals(hello.getBoolean("candidate"))
                    && vote.consent(nodeId, TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
            reply.put("consent", consents).put("founders", vote.founderCount());
        }
        QuorumView view = view();
        addressOf(view.leaderId()).ifPresent(it -> reply.put("leaderAddress", it.toString()));
        if (view.leaderId() == self.nodeId() && view.members().noneMatch(it -> it.nodeId() == nodeId)) {
            reply.put("absentInTerm", view.term());
        }
        return Future.succeededFuture(reply.put("clusterId", clusterId)
                .put("leaderId", view.leaderId())
                .toBuffer());
    }

    private Future<Buffer> asked(Buffer bytes) {
        JsonObject join = json(bytes);
        Admission door = admission;
        if (door == null) {
            return Future.failedFuture("this node is starting itself");
        }
        if (!clusterId.equals(join.getString("clusterId", ""))) {
            return Future.failedFuture("this is cluster " + clusterId);
        }
        int nodeId = Objects.requireNonNullElse(join.getInteger("nodeId"), -1);
        PeerAddress address = PeerAddress.parse(join.getString("address", ""));
        found.put(nodeId, address);
        return door.admit(
                        nodeId,
                        join.getString("directoryId", ""),
                        address,
                        Boolean.TRUE.equals(join.getBoolean("observes")))
                .map(Buffer.buffer());
    }

    /**
     * Starts taking part: answers greetings with the cluster id, admits other nodes, and asks to be admitted until this node is.
     *
     * @param directoryId of the directory that has this node's metadata log
     */
    public void takePart(String ownClusterId, String directoryId, Supplier<QuorumView> view, Admission door) {
        clusterId = ownClusterId;
        quorum = view;
        admission = door;
        participate(directoryId);
    }

    private void participate(String directoryId) {
        if (stopped) {
            return;
        }
        QuorumView view = view();
        if (view.leaderId() >= 0) {
            waitedMs = 0;
        }
        if (view.leaderId() == self.nodeId()) {
            lastJoinFailed = false;
        }
        boolean in = isIn(view, directoryId) && !lastJoinFailed;
        if (in && view.leaderId() >= 0) {
            hasJoined = true;
        }
        int left = spared;
        if (in && view.leaderId() >= 0 && left > 0 && inTouch.getAsBoolean()) {
            spared = left - 1;
            participateIn(GREETING_MS, directoryId);
            return;
        }
        greetAllForLeader()
                .onSuccess(leader -> {
                    if (view.leaderId() < 0) {
                        reportWait(in ? GREETING_MS : ROUND_MS, leader);
                    }
                })
                .compose(leader -> stopped || (in && hasJoined) || leader.isEmpty()
                        ? Future.succeededFuture()
                        : join(leader.get(), directoryId))
                .onFailure(failure -> LOG.info(
                        "node={} could not join the cluster yet, retrying: {}", self.nodeId(), failure.getMessage()))
                .onComplete(any -> participateIn(in ? GREETING_MS : ROUND_MS, directoryId));
    }

    /** Names the node that keeps this one waiting: without a leader of the metadata log it does not serve. */
    private void reportWait(long roundMs, Optional<PeerAddress> leader) {
        long before = waitedMs;
        waitedMs = before + roundMs;
        if (before < REPORTED_WAIT_MS && before + roundMs >= REPORTED_WAIT_MS) {
            LOG.warn(
                    "node={} waits: {}",
                    self.nodeId(),
                    leader.map(it -> "the controller at " + it + " has not reached it at " + self.address() + " yet")
                            .orElse("no other node that answers knows a controller"));
        }
    }

    private void participateIn(long delayMs, String directoryId) {
        vertx.timer(delayMs, TimeUnit.MILLISECONDS).onSuccess(later -> participate(directoryId));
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

    private boolean isIn(QuorumView view, String directoryId) {
        return view.members()
                .anyMatch(it -> it.nodeId() == self.nodeId() && it.directoryId().equals(directoryId));
    }

    /**
     * Stops this node if the leader no longer lists it. Heartbeats cannot detect that after a controller change, because
     * they still go to the old controller. A leader of an earlier term is ignored: it may have missed the admission.
     */
    private void stopIfRemoved(Replies replies) {
        long term = view().term();
        if (hasJoined
                && !stopped
                && replies.byAddress().values().stream()
                        .anyMatch(it -> it.absentInTerm() >= term && !isForeign(it.clusterId()))) {
            stop();
            removal.run();
        }
    }

    private Future<Optional<PeerAddress>> greetAllForLeader() {
        return greetAll(false).map(replies -> {
            stopIfRemoved(replies);
            List<ForeignNodes.Node> met = foreignAmong(replies);
            foreign.update(clusterId, met);
            spared = replies.complete() && met.isEmpty() ? GREETINGS_SPARED - 1 : 0;
            List<Reply> led = replies.byAddress().values().stream()
                    .filter(it -> it.leaderId() >= 0 && !isForeign(it.clusterId()))
                    .toList();
            referred = led.stream().flatMap(it -> it.leaderAddress().stream()).collect(Collectors.toSet());
            return led.stream().flatMap(it -> addressOf(it.leaderId()).stream()).findFirst();
        });
    }

    /** Only configured addresses count: a stranger that names this node in its own list does not get its clients. */
    private List<ForeignNodes.Node> foreignAmong(Replies replies) {
        return replies.listed().values().stream()
                .flatMap(Collection::stream)
                .flatMap(address -> Optional.ofNullable(replies.byAddress().get(address)).stream())
                .filter(it -> isForeign(it.clusterId()))
                .flatMap(it -> it.endpoints().stream()
                        .map(endpoints ->
                                new ForeignNodes.Node(endpoints.nodeId(), it.clusterId(), it.leaderId() >= 0)))
                .distinct()
                .toList();
    }

    private Future<Void> join(PeerAddress leader, String directoryId) {
        JsonObject join = new JsonObject()
                .put("nodeId", self.nodeId())
                .put("directoryId", directoryId)
                .put("address", self.address().toString())
                .put("clusterId", clusterId)
                .put("observes", observes);
        return peers.call(leader, PeerVerticle.JOIN, join.toBuffer(), JOIN_TIMEOUT_MS)
                .andThen(result -> lastJoinFailed = result.failed())
                .onSuccess(admitted -> hasJoined = true)
                .mapEmpty();
    }

    public void stop() {
        stopped = true;
    }
}
