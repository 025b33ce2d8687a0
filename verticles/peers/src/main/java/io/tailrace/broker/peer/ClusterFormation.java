// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.tailrace.broker.peer.FormationVote.Response;
import io.tailrace.broker.peer.FormationVote.Round;
import io.tailrace.broker.peer.FormationVote.Verdict;
import io.tailrace.broker.peer.NodeAddresses.Claimant;
import io.tailrace.broker.quorum.Lineage;
import io.tailrace.broker.quorum.RatisMetadataLog;
import io.tailrace.cluster.metadata.QuorumView;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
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
 * Nodes of another cluster are kept apart ({@link ForeignNodes}): their ids mean other nodes here. A second process with the id of
 * a running node is refused ({@link NodeAddresses}). The cluster id in all messages is the text of a {@link Lineage}.
 *
 * <p>Messages are small JSON objects: {@code HELLO {nodeId, address, bus, tls, clusterId, candidate, directoryId}} is answered by {@code {nodeId, address, bus, tls, clusterId,
 * consent, founders, leaderId, leaderAddress, directoryId}}, with {@code duplicateOf} if a process at that address has the sender's id. The leader adds
 * {@code absentInTerm} if the sender is no member of the metadata log, and {@code displaced} if it is one with another directory;
 * {@code JOIN {nodeId, directoryId, address, clusterId, observes}} by an empty object, or by a failure as a text.
 */
public final class ClusterFormation {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterFormation.class);

    private static final QuorumView NOTHING = new QuorumView(-1, 0, 0, List.of(), List.of());

    private static final long ROUND_MS = 300;
    private static final long HELLO_TIMEOUT_MS = 2_000;

    /** A greeting waits for this probe of its sender's old address, so it must end earlier. */
    private static final long PROBE_TIMEOUT_MS = 1_500;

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
     * @param duplicateOf the address of another process that has this node's id
     * @param isDisplaced true if that node leads, and has a member with this node's id and another directory
     */
    private record Reply(
            Optional<NodeEndpoints> endpoints,
            String clusterId,
            boolean consents,
            int founders,
            int leaderId,
            Optional<PeerAddress> leaderAddress,
            long absentInTerm,
            String directoryId,
            Optional<String> duplicateOf,
            boolean isDisplaced) {}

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
    private final NodeAddresses found = new NodeAddresses(this::probe);
    private final Promise<Throwable> refusal = Promise.promise();
    private volatile Consumer<NodeEndpoints> greeting = nobody -> {};
    private volatile BooleanSupplier inTouch = () -> true;
    private volatile Runnable removal = () -> {};
    private volatile String clusterId = "";
    private volatile @Nullable Supplier<QuorumView> quorum;
    private volatile @Nullable Admission admission;
    private volatile boolean stopped;
    private volatile boolean observes;
    private volatile boolean onlyJoins;
    private volatile String ownDirectoryId = "";

    /** Why this node is not ready, while another process has its place in the metadata log. */
    private volatile Optional<String> displacement = Optional.empty();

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

    private volatile String lastReason = "";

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

    /** This node has data, but has lost its metadata log. A cluster that begins with it would have no topics. Before {@link #identify}. */
    public void onlyJoin() {
        onlyJoins = true;
    }

    /** Completes with the reason if this node must stop, because its id is in use or its cluster was recovered without it. */
    public Future<Throwable> refusal() {
        return refusal.future();
    }

    /** This node was just restored from a backup, so it does not wait for all founders. Call this before {@link #identify}. */
    public void restored() {
        synchronized (vote) {
            vote.restored();
        }
    }

    /** Returns why this node is not ready, if another cluster serves at its addresses, or another process has its id. From any thread. */
    public Optional<String> conflict() {
        return foreign.conflict().or(() -> displacement);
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
            Optional<String> duplicate = duplicateIn(replies);
            if (duplicate.isPresent()) {
                identified.fail(new IOException(duplicate.get()));
                return;
            }
            long nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
            long tookMs = nowMs - TimeUnit.NANOSECONDS.toMillis(startNanos);
            Verdict verdict;
            synchronized (vote) {
                verdict = vote.verdict(new Round(responses(replies), silent(replies), candidate, tookMs), nowMs);
            }
            if (observes && !(verdict instanceof Verdict.Join)) {
                verdict = new Verdict.Wait("there is no cluster yet, and a node without storage begins none");
            }
            if (onlyJoins && !(verdict instanceof Verdict.Join)) {
                verdict = new Verdict.Wait("it has data but no metadata log, and no node with one responds."
                        + " Start such a node, or set metadata.log.dir to the directory that has __cluster_metadata");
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
        JsonObject hello = self.toJson()
                .put("clusterId", clusterId)
                .put("candidate", candidate)
                .put("directoryId", ownDirectoryId);
        return names.resolve().compose(listed -> {
            Set<PeerAddress> others = new HashSet<>(found.all());
            listed.values().forEach(others::addAll);
            others.addAll(referred);
            others.remove(self.address());
            Map<PeerAddress, Reply> replies = new ConcurrentHashMap<>();
            List<Future<?>> asked = others.stream()
                    .<Future<?>>map(other -> peers.call(other, PeerVerticle.HELLO, hello.toBuffer(), HELLO_TIMEOUT_MS)
                            .map(ClusterFormation::json)
                            .onSuccess(reply -> greetPeersIn(reply, hello, others))
                            .compose(reply -> remember(reply).map(any -> replies.put(other, readReply(reply)))))
                    .toList();
            return Future.join(asked)
                    .transform(all -> Future.succeededFuture(new Replies(listed, replies, all.succeeded())));
        });
    }

    /**
     * Greets the further nodes that the leader knows. Two nodes that are not among the bootstrap addresses would
     * otherwise reach each other only after both have joined Hazelcast. The round does not wait for them.
     */
    private void greetPeersIn(JsonObject reply, JsonObject hello, Set<PeerAddress> greeted) {
        if (!hello.getString("clusterId").equals(reply.getString("clusterId"))) {
            return;
        }
        for (Object text : reply.getJsonArray("peers", new JsonArray())) {
            PeerAddress other = PeerAddress.parse(text.toString());
            if (!greeted.contains(other) && !other.equals(self.address())) {
                peers.call(other, PeerVerticle.HELLO, hello.toBuffer(), HELLO_TIMEOUT_MS)
                        .compose(bytes -> remember(json(bytes)))
                        .onFailure(gone -> LOG.debug("the node at {} does not answer a greeting", other, gone));
            }
        }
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

    private static Reply readReply(JsonObject reply) {
        return new Reply(
                NodeEndpoints.of(reply),
                reply.getString("clusterId", ""),
                Boolean.TRUE.equals(reply.getBoolean("consent")),
                Objects.requireNonNullElse(reply.getInteger("founders"), 0),
                Objects.requireNonNullElse(reply.getInteger("leaderId"), -1),
                Optional.ofNullable(reply.getString("leaderAddress")).map(PeerAddress::parse),
                Objects.requireNonNullElse(reply.getLong("absentInTerm"), -1L),
                reply.getString("directoryId", ""),
                Optional.ofNullable(reply.getString("duplicateOf")),
                Boolean.TRUE.equals(reply.getBoolean("displaced")));
    }

    private boolean isForeign(String otherClusterId) {
        String own = clusterId;
        return !own.isEmpty() && !otherClusterId.isEmpty() && !own.equals(otherClusterId);
    }

    /** Stores the sender's address. Returns that of another process instead, if one has the sender's id. */
    private Future<Optional<PeerAddress>> remember(JsonObject message) {
        if (isForeign(message.getString("clusterId", ""))) {
            spared = 0;
        }
        Claimant sender = claimant(message).orElse(null);
        if (sender == null) {
            return Future.succeededFuture(Optional.empty());
        }
        if (sender.endpoints().nodeId() == self.nodeId()) {
            boolean isDuplicate = new Claimant(self, !clusterId.isEmpty()).excludes(sender);
            return Future.succeededFuture(isDuplicate ? Optional.of(self.address()) : Optional.empty());
        }
        return found.claim(sender).onSuccess(holder -> {
            if (holder.isEmpty()) {
                greeting.accept(sender.endpoints());
            }
        });
    }

    /** Returns the sender of a message, unless it belongs to another cluster. */
    private Optional<Claimant> claimant(JsonObject message) {
        String cluster = message.getString("clusterId", "");
        return NodeEndpoints.of(message)
                .filter(any -> !isForeign(cluster))
                .map(it -> new Claimant(it, !cluster.isEmpty()));
    }

    /** The greeting names no sender, so that it causes no probe in return. */
    private Future<Optional<Claimant>> probe(PeerAddress address) {
        return peers.call(address, PeerVerticle.HELLO, new JsonObject().toBuffer(), PROBE_TIMEOUT_MS)
                .map(bytes -> claimant(json(bytes)))
                .otherwise(Optional.empty());
    }

    private Optional<String> duplicateIn(Replies replies) {
        return replies.byAddress().values().stream()
                .flatMap(it -> it.duplicateOf().stream())
                .findFirst()
                .map(address -> "node.id: another process runs as node " + self.nodeId() + " at " + address
                        + ". Give this one a node.id of its own, or stop the other first.");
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
        return remember(hello).map(holder -> reply(hello, holder).toBuffer());
    }

    /** @param holder the address of another process that has the sender's id */
    private JsonObject reply(JsonObject hello, Optional<PeerAddress> holder) {
        int nodeId = Objects.requireNonNullElse(hello.getInteger("nodeId"), -1);
        if (observes && clusterId.isEmpty()) {
            return new JsonObject(); // not one of those that could begin a cluster
        }
        JsonObject reply = self.toJson().put("directoryId", ownDirectoryId);
        holder.ifPresent(address -> reply.put("duplicateOf", address.toString()));
        synchronized (vote) {
            boolean consents = clusterId.isEmpty()
                    && !onlyJoins
                    && holder.isEmpty()
                    && Boolean.TRUE.equals(hello.getBoolean("candidate"))
                    && vote.consent(nodeId, TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
            reply.put("consent", consents).put("founders", vote.founderCount());
        }
        QuorumView view = view();
        addressOf(view.leaderId()).ifPresent(it -> reply.put("leaderAddress", it.toString()));
        if (view.leaderId() == self.nodeId() && holder.isEmpty()) {
            reply.put(
                    "peers",
                    new JsonArray(
                            found.all().stream().map(PeerAddress::toString).toList()));
        }
        if (view.leaderId() == self.nodeId() && view.members().noneMatch(it -> it.nodeId() == nodeId)) {
            reply.put("absentInTerm", view.term());
        }
        if (view.leaderId() == self.nodeId()
                && view.members().anyMatch(it -> isReplaced(it, nodeId, hello.getString("directoryId", "")))) {
            reply.put("displaced", true);
        }
        return reply.put("clusterId", clusterId).put("leaderId", view.leaderId());
    }

    /** Returns true if the node now has another directory than this member. An empty id is unknown. */
    private static boolean isReplaced(QuorumView.Member member, int nodeId, String directoryId) {
        return member.nodeId() == nodeId
                && !directoryId.isEmpty()
                && !member.directoryId().equals(directoryId);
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
        // A node greets before it asks, and only a greeting can change its address.
        PeerAddress known =
                nodeId == self.nodeId() ? self.address() : found.of(nodeId).orElse(address);
        if (!known.equals(address)) {
            return Future.failedFuture("node " + nodeId + " is known at " + known);
        }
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
        ownDirectoryId = directoryId;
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
            lastReason = "";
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
        greetAll(false)
                .map(replies -> {
                    checkOwnPlace(replies);
                    Optional<PeerAddress> leader = leaderIn(replies);
                    if (view.leaderId() < 0) {
                        reportWait(in ? GREETING_MS : ROUND_MS, leader, replies);
                    }
                    return leader;
                })
                .compose(leader -> stopped || (in && hasJoined) || leader.isEmpty()
                        ? Future.succeededFuture()
                        : join(leader.get(), directoryId))
                .onFailure(this::reportFailedJoin)
                .onComplete(any -> participateIn(in ? GREETING_MS : ROUND_MS, directoryId));
    }

    private void reportFailedJoin(Throwable failure) {
        // Nodes that start together are admitted one after the other.
        boolean isQueued = RatisMetadataLog.isConcurrentChange(String.valueOf(failure.getMessage()));
        (isQueued ? LOG.atDebug() : LOG.atInfo())
                .log("node={} could not join the cluster yet, retrying: {}", self.nodeId(), failure.getMessage());
    }

    /** Names the node that keeps this one waiting: without a leader of the metadata log it does not serve. */
    private void reportWait(long roundMs, Optional<PeerAddress> leader, Replies replies) {
        long waited = waitedMs + roundMs;
        waitedMs = waited;
        String why = leader.map(it -> "the controller at " + it + " has not reached it at " + self.address() + " yet")
                .orElseGet(() -> "no other node that answers knows a controller" + lostVoters(replies));
        if (waited >= REPORTED_WAIT_MS && !why.equals(lastReason)) {
            lastReason = why;
            LOG.warn("node={} waits: {}", self.nodeId(), why);
        }
    }

    /** Names the voters that respond with another directory, if the remaining ones are no majority. */
    private String lostVoters(Replies replies) {
        List<QuorumView.Member> voters = view().voters();
        List<Integer> lost = voters.stream()
                .filter(voter -> replies.byAddress().values().stream()
                        .anyMatch(it -> !isForeign(it.clusterId())
                                && isReplaced(
                                        voter,
                                        it.endpoints()
                                                .map(NodeEndpoints::nodeId)
                                                .orElse(-1),
                                        it.directoryId())))
                .map(QuorumView.Member::nodeId)
                .toList();
        return lost.isEmpty() || 2 * lost.size() < voters.size()
                ? ""
                : ". The voters " + lost + " have new directories, so there is no majority."
                        + " Mount their disks or, if those are lost for good, run: tailrace recover";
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

    /**
     * Stops this node if it must not be part of the cluster. A node that has joined outlasts a second process with its id. If that one
     * took its vote during an outage, it asks to be admitted again.
     */
    private void checkOwnPlace(Replies replies) {
        Collection<Reply> all = replies.byAddress().values();
        Optional<String> duplicate = duplicateIn(replies);
        all.stream()
                .map(it -> Lineage.parse(it.clusterId()))
                .filter(it -> it.supersedes(Lineage.parse(clusterId)))
                .findFirst()
                .map(it -> "The cluster was recovered from the nodes " + it.survivors()
                        + ", and this node's data is from"
                        + " before that. Move its directories away and start it again; it then joins as an empty node.")
                .or(() -> hasJoined ? Optional.empty() : duplicate)
                .ifPresent(why -> {
                    stop();
                    refusal.tryComplete(new IOException(why));
                });
        stopIfRemoved(replies);
        boolean isDisplaced = hasJoined && all.stream().anyMatch(it -> it.isDisplaced() && !isForeign(it.clusterId()));
        Optional<String> now = isDisplaced
                ? duplicate.or(() -> Optional.of("another process has taken the place of node " + self.nodeId()))
                : duplicate.filter(any -> hasJoined && view().leaderId() < 0);
        if (now.isPresent() && !now.equals(displacement)) {
            LOG.error("node={} is not ready: {}", self.nodeId(), now.get());
        }
        displacement = now;
        if (isDisplaced) {
            lastJoinFailed = true;
        }
    }

    private Optional<PeerAddress> leaderIn(Replies replies) {
        List<ForeignNodes.Node> met = foreignAmong(replies);
        foreign.update(clusterId, met);
        spared = replies.complete() && met.isEmpty() && displacement.isEmpty() ? GREETINGS_SPARED - 1 : 0;
        List<Reply> led = replies.byAddress().values().stream()
                .filter(it -> it.leaderId() >= 0 && !isForeign(it.clusterId()))
                .toList();
        referred = led.stream().flatMap(it -> it.leaderAddress().stream()).collect(Collectors.toSet());
        return led.stream().flatMap(it -> addressOf(it.leaderId()).stream()).findFirst();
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
