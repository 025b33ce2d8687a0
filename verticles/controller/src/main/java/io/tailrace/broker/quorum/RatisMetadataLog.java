// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import io.tailrace.broker.time.ThreadShortage;
import io.tailrace.broker.time.Workers;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.cluster.metadata.QuorumView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * The metadata log as a Raft group of Apache Ratis. A single node is a group of one, with the same files and code, so voters can
 * be added later. It needs no port and no network thread, and its election takes about 20 ms.
 *
 * <p>The group id is derived from the cluster's {@link Lineage}. So voters of another cluster are not accepted, and a folder that contains
 * another group is rejected.
 *
 * <pre>
 * dir/GROUP/current/   raft-meta (term, vote), raft-meta.kept (ours, of the last vote sent), raft-meta.conf (voters), log_* (entries, each with a checksum)
 * dir/GROUP/sm/        snapshot.TERM_INDEX and its .md5; the newest two
 * dir/GROUP/in_use.lock
 * </pre>
 *
 * <p>An append completes when this node and a majority have synced the entry. After {@code kill -9}, Ratis finds and removes torn
 * entries at the next start.
 */
public final class RatisMetadataLog implements MetadataLog {

    private static final long SNAPSHOT_TIMEOUT_MS = 60_000;
    private static final long TRANSFER_TIMEOUT_MS = 1_000;
    private static final long STEP_DOWN_TIMEOUT_MS = 3_000;

    private static final int NO_NODE = -1;

    /**
     * The maximum number of checks whether a new voter has received its promotion. Together they last a few heartbeats.
     */
    private static final int VOTE_KNOWN_TRIES = 50;

    private static final Executor LATER = CompletableFuture.delayedExecutor(40, TimeUnit.MILLISECONDS);

    /** A member counts as alive if it responded within this time, or within a longer election timeout. */
    private static final long ALIVE_MS = 3_000;

    private record Voters(RaftConfiguration configuration, List<Integer> ids) {}

    private final QuorumConfig config;
    private final PeerTransport transport;
    private final ClientId client = ClientId.randomId();

    /** The thread for calls into Ratis, which may block. */
    private final ExecutorService caller;

    private final AtomicLong nextCall = new AtomicLong();
    private final JoiningMembers joining = new JoiningMembers();
    private final RaftGroupId groupId;
    private volatile @Nullable RaftServer server;
    private volatile @Nullable QuorumStateMachine machine;

    /** The voters of the last configuration that was asked for. Each round of pings needs them. */
    private volatile @Nullable Voters knownVoters;

    /** True once Ratis has read its files. It cannot describe its state before that. */
    private volatile boolean open;

    /** The latest snapshot request. Guarded by this. */
    private CompletableFuture<?> snapshot = CompletableFuture.completedFuture(null);

    public RatisMetadataLog(QuorumConfig config, PeerTransport transport) {
        this.config = config;
        this.transport = transport;
        this.caller = Workers.fixed(
                1,
                Thread.ofPlatform()
                        .name("tailrace-metadata-log-" + config.self().nodeId())
                        .daemon()
                        .factory());
        this.groupId = RaftGroupId.valueOf(StoredLog.groupId(config.clusterId()));
    }

    @Override
    public void start(Listener listener) throws IOException {
        Files.createDirectories(config.dir());
        rejectOtherClusters();
        KeptVote kept =
                new KeptVote(config.dir().resolve(groupId.getUuid().toString()).resolve("current"));
        kept.restore();
        QuorumStateMachine applying = new QuorumStateMachine(listener, this::snapshotIfDue);
        RaftServer starting = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(config.self().peerId()))
                .setGroup(RaftGroup.valueOf(groupId, peers()))
                .setStateMachine(applying)
                .setProperties(RatisSettings.of(config))
                .setParameters(QuorumRpcType.parameters(
                        transport, kept, joining, config.self().address()))
                // Formats the storage only if it does not exist.
                .setOption(RaftStorage.StartupOption.RECOVER)
                .build();
        machine = applying;
        server = starting;
        starting.start();
        open = true;
    }

    private void rejectOtherClusters() throws IOException {
        try (Stream<Path> children = Files.list(config.dir())) {
            List<Path> strangers = children.filter(it -> Files.isDirectory(it.resolve("current")))
                    .filter(it -> !it.getFileName()
                            .toString()
                            .equals(groupId.getUuid().toString()))
                    .toList();
            if (!strangers.isEmpty()) {
                throw new IOException(
                        "The metadata log in " + strangers.get(0) + " is not of cluster " + config.clusterId()
                                + ". Was meta.properties changed, or the folder of another cluster mounted?");
            }
        }
    }

    private List<RaftPeer> peers() {
        return config.voters().stream().map(RatisMetadataLog::peer).toList();
    }

    private static RaftPeer peer(QuorumConfig.Voter voter) {
        return RaftPeer.newBuilder()
                .setId(voter.peerId())
                .setAddress(voter.address())
                .build();
    }

    @Override
    public CompletionStage<Long> append(long term, byte[] entry) {
        RaftServer running = server;
        if (running == null) {
            return CompletableFuture.failedFuture(new IllegalStateException("the metadata log is not started"));
        }
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(client)
                .setServerId(running.getId())
                .setGroupId(groupId)
                .setCallId(nextCall.getAndIncrement())
                .setMessage(new QuorumStateMachine.Entry(term, UnsafeByteOperations.unsafeWrap(entry)))
                .setType(RaftClientRequest.writeRequestType())
                .build();
        return ask(() -> running.submitClientRequestAsync(request)).thenApply(RatisMetadataLog::committed);
    }

    /**
     * Calls Ratis (3.3.0) on a dedicated thread, because the call may block: Ratis holds its server's lock while it
     * writes, steps down or completes a request. The result is delivered on that thread too, because follow-up calls on
     * Ratis' own thread would deadlock.
     */
    private CompletableFuture<RaftClientReply> ask(Call call) {
        try {
            return CompletableFuture.completedFuture(call)
                    .thenComposeAsync(RatisMetadataLog::made, caller)
                    .whenCompleteAsync((reply, failure) -> {}, caller);
        } catch (RejectedExecutionException closed) {
            return CompletableFuture.failedFuture(closed);
        }
    }

    private static CompletableFuture<RaftClientReply> made(Call call) {
        try {
            return call.make();
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private interface Call {
        CompletableFuture<RaftClientReply> make() throws IOException;
    }

    private static long committed(RaftClientReply reply) {
        if (!reply.isSuccess()) {
            throw new CompletionException(reply.getException());
        }
        return reply.getLogIndex();
    }

    /**
     * Takes a snapshot when enough bytes have been applied, on leaders and followers. Ratis counts only entries, so a
     * few large ones could fill the disk. Ratis logs a failed snapshot.
     */
    private synchronized void snapshotIfDue() {
        QuorumStateMachine applying = machine;
        RaftServer running = server;
        if (applying != null
                && running != null
                && snapshot.isDone()
                && applying.bytesSinceSnapshot() >= config.snapshotBytes()) {
            snapshot = ask(() -> running.snapshotManagementAsync(SnapshotManagementRequest.newCreate(
                    client, running.getId(), groupId, nextCall.getAndIncrement(), SNAPSHOT_TIMEOUT_MS)));
        }
    }

    @Override
    public CompletionStage<Void> resign() {
        RaftServer running = server;
        QuorumView seen = describe();
        if (running == null || seen.voters().size() <= 1) {
            return CompletableFuture.completedFuture(null);
        }
        Optional<RaftPeerId> heir = heir(seen);
        return heir.isPresent()
                ? transfer(running, heir.get(), TRANSFER_TIMEOUT_MS)
                        .exceptionallyCompose(refused -> transfer(running, null, STEP_DOWN_TIMEOUT_MS))
                : transfer(running, null, STEP_DOWN_TIMEOUT_MS);
    }

    /**
     * Returns the best successor for this leader: the live voter with the longest log, which can be elected at once.
     */
    private Optional<RaftPeerId> heir(QuorumView seen) {
        return seen.voters().stream()
                .filter(it -> it.nodeId() != config.self().nodeId() && isAlive(it))
                .max(Comparator.comparingLong(QuorumView.Member::endIndex))
                .map(it -> RaftPeerId.valueOf(new QuorumConfig.Voter(it.nodeId(), it.directoryId(), "").peerId()));
    }

    /** @param to the next leader, or null to step down and let the others elect one */
    private CompletionStage<Void> transfer(RaftServer running, @Nullable RaftPeerId to, long timeoutMs) {
        return ask(() -> running.transferLeadershipAsync(new TransferLeadershipRequest(
                        client, running.getId(), groupId, nextCall.getAndIncrement(), to, timeoutMs)))
                .thenAccept(RatisMetadataLog::succeeded);
    }

    @Override
    public void replaceLeader(int nodeId) {
        RaftServer running = server;
        if (running != null && open && running.getServerRpc() instanceof QuorumRpc rpc) {
            // Not a virtual thread: Ratis writes its vote while it holds a monitor.
            Thread election =
                    Thread.ofPlatform().name("tailrace-election").daemon().unstarted(() -> rpc.replaceLeader(nodeId));
            if (!ThreadShortage.isActive()) { // a node without threads could not lead
                ThreadShortage.start(election::start);
            }
        }
    }

    @Override
    public void voterResponds(int nodeId) {
        RaftServer running = server;
        if (running != null && open && running.getServerRpc() instanceof QuorumRpc rpc) {
            rpc.voterResponds(nodeId);
        }
    }

    @Override
    public long term() {
        return division().map(it -> it.getInfo().getCurrentTerm()).orElse(0L);
    }

    @Override
    public List<Integer> voterIds() {
        RaftConfiguration current =
                division().map(RaftServer.Division::getRaftConf).orElse(null);
        if (current == null) {
            return List.of();
        }
        Voters known = knownVoters;
        if (known == null || !known.configuration().equals(current)) {
            known = new Voters(
                    current,
                    current.getCurrentPeers().stream()
                            .map(peer ->
                                    QuorumConfig.Voter.nodeIdOf(peer.getId().toString()))
                            .sorted()
                            .toList());
            knownVoters = known;
        }
        return known.ids();
    }

    private Optional<RaftServer.Division> division() {
        RaftServer running = server;
        try {
            return running == null || !open ? Optional.empty() : Optional.of(running.getDivision(groupId));
        } catch (IOException e) {
            throw new UncheckedIOException("the metadata log has no group " + groupId, e);
        }
    }

    @Override
    public QuorumView describe() {
        RaftServer running = server;
        if (running == null || !open) {
            return new QuorumView(-1, 0, 0, List.of(), List.of());
        }
        try {
            RaftServer.Division division = running.getDivision(groupId);
            Map<RaftPeerId, Long> ends = new HashMap<>();
            for (CommitInfoProto it : division.getCommitInfos()) {
                ends.put(RaftPeerId.valueOf(it.getServer().getId()), it.getCommitIndex() + 1);
            }
            Map<RaftPeerId, Long> silent = new HashMap<>();
            silent.put(division.getId(), 0L);
            for (ServerRpcProto it :
                    division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList()) {
                silent.put(RaftPeerId.valueOf(it.getId().getId()), it.getLastRpcElapsedTimeMs());
            }
            long end = division.getRaftLog().getLastCommittedIndex() + 1;
            ends.put(division.getId(), end);
            RaftPeerId leader = division.getInfo().getLeaderId();
            RaftConfiguration conf = division.getRaftConf();
            return new QuorumView(
                    leader == null ? -1 : QuorumConfig.Voter.nodeIdOf(leader.toString()),
                    division.getInfo().getCurrentTerm(),
                    end,
                    members(conf.getCurrentPeers(), ends, silent),
                    members(conf.getCurrentPeers(RaftPeerRole.LISTENER), ends, silent));
        } catch (IOException e) {
            throw new UncheckedIOException("the metadata log has no group " + groupId, e);
        }
    }

    private static List<QuorumView.Member> members(
            Collection<RaftPeer> peers, Map<RaftPeerId, Long> ends, Map<RaftPeerId, Long> silent) {
        return peers.stream()
                .map(peer -> new QuorumView.Member(
                        QuorumConfig.Voter.nodeIdOf(peer.getId().toString()),
                        QuorumConfig.Voter.directoryIdOf(peer.getId().toString()),
                        ends.getOrDefault(peer.getId(), -1L),
                        silent.getOrDefault(peer.getId(), -1L)))
                .sorted(Comparator.comparingInt(QuorumView.Member::nodeId))
                .toList();
    }

    @Override
    public CompletionStage<Void> admit(int nodeId, String directoryId, String address, int votersMost) {
        RaftPeer joiner = peer(new QuorumConfig.Voter(nodeId, directoryId, address));
        return reconfigure(conf -> {
            List<RaftPeer> voters = new ArrayList<>(conf.getCurrentPeers());
            List<RaftPeer> observers = new ArrayList<>(conf.getCurrentPeers(RaftPeerRole.LISTENER));
            if (Stream.concat(voters.stream(), observers.stream())
                    .anyMatch(it -> it.getId().equals(joiner.getId()))) {
                return Optional.empty();
            }
            voters.removeIf(it -> isNode(nodeId, it));
            observers.removeIf(it -> isNode(nodeId, it));
            if (voters.size() < votersMost) {
                voters.add(joiner);
            } else {
                observers.add(joiner);
            }
            return Optional.of(arguments(conf, voters, observers));
        });
    }

    @Override
    public CompletionStage<Void> expel(int nodeId, int votersMost) {
        QuorumView seen = describe();
        AtomicInteger promoted = new AtomicInteger(NO_NODE);
        return reconfigure(conf -> {
                    List<RaftPeer> voters = new ArrayList<>(conf.getCurrentPeers());
                    List<RaftPeer> observers = new ArrayList<>(conf.getCurrentPeers(RaftPeerRole.LISTENER));
                    boolean voted = voters.removeIf(it -> isNode(nodeId, it));
                    boolean observed = observers.removeIf(it -> isNode(nodeId, it));
                    if (voted && voters.size() < votersMost) {
                        aliveObserver(seen, observers).ifPresent(heir -> {
                            observers.remove(heir);
                            voters.add(heir);
                            promoted.set(
                                    QuorumConfig.Voter.nodeIdOf(heir.getId().toString()));
                        });
                    }
                    return voted || observed ? Optional.of(arguments(conf, voters, observers)) : Optional.empty();
                })
                .thenCompose(done -> known(promoted.get(), VOTE_KNOWN_TRIES));
    }

    @Override
    public CompletionStage<Void> setVote(int nodeId, boolean votes) {
        return reconfigure(conf -> {
                    List<RaftPeer> voters = new ArrayList<>(conf.getCurrentPeers());
                    List<RaftPeer> observers = new ArrayList<>(conf.getCurrentPeers(RaftPeerRole.LISTENER));
                    List<RaftPeer> from = votes ? observers : voters;
                    Optional<RaftPeer> peer =
                            from.stream().filter(it -> isNode(nodeId, it)).findFirst();
                    return peer.map(it -> {
                        from.remove(it);
                        (votes ? voters : observers).add(it);
                        return arguments(conf, voters, observers);
                    });
                })
                .thenCompose(done -> known(votes ? nodeId : NO_NODE, VOTE_KNOWN_TRIES));
    }

    /**
     * Completes when a new voter has its promotion in its log, or after a few heartbeats without that. Until then it
     * casts no vote, so the other voters might be too few if this leader failed.
     */
    private CompletionStage<Void> known(int nodeId, int triesLeft) {
        RaftServer running = server;
        if (nodeId == NO_NODE || triesLeft == 0 || running == null) {
            return CompletableFuture.completedFuture(null);
        }
        try {
            long given = running.getDivision(groupId).getRaftConf().getLogEntryIndex();
            boolean isKnown =
                    describe().voters().stream().anyMatch(it -> it.nodeId() == nodeId && it.endIndex() > given);
            return isKnown
                    ? CompletableFuture.completedFuture(null)
                    : CompletableFuture.runAsync(() -> {}, LATER).thenCompose(looked -> known(nodeId, triesLeft - 1));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Returns the live observer with the longest log. */
    private Optional<RaftPeer> aliveObserver(QuorumView seen, List<RaftPeer> observers) {
        return seen.observers().stream()
                .filter(this::isAlive)
                .sorted(Comparator.comparingLong(QuorumView.Member::endIndex).reversed())
                .flatMap(it -> observers.stream().filter(peer -> isNode(it.nodeId(), peer)))
                .findFirst();
    }

    private boolean isAlive(QuorumView.Member member) {
        return member.silentMs() >= 0 && member.silentMs() <= Math.max(ALIVE_MS, config.silenceMs());
    }

    private static boolean isNode(int nodeId, RaftPeer peer) {
        return QuorumConfig.Voter.nodeIdOf(peer.getId().toString()) == nodeId;
    }

    /** Ratis rejects the change if the members are no longer those of {@code from}, because it would undo another one. */
    private static SetConfigurationRequest.Arguments arguments(
            RaftConfiguration from, List<RaftPeer> voters, List<RaftPeer> observers) {
        return SetConfigurationRequest.Arguments.newBuilder()
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .setServersInCurrentConf(new ArrayList<>(from.getCurrentPeers()))
                .setListenersInCurrentConf(new ArrayList<>(from.getCurrentPeers(RaftPeerRole.LISTENER)))
                .setServersInNewConf(voters)
                .setListenersInNewConf(observers)
                .build();
    }

    /** @param change returns the new configuration, or empty if no change is needed */
    private CompletionStage<Void> reconfigure(
            Function<RaftConfiguration, Optional<SetConfigurationRequest.Arguments>> change) {
        RaftServer running = server;
        if (running == null || !open) {
            return CompletableFuture.failedFuture(new IllegalStateException("the metadata log is not started"));
        }
        try {
            RaftServer.Division division = running.getDivision(groupId);
            if (!division.getInfo().isLeaderReady()) {
                return CompletableFuture.failedFuture(new IOException("this node does not lead the metadata log"));
            }
            Optional<SetConfigurationRequest.Arguments> wanted = change.apply(division.getRaftConf());
            if (wanted.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            joining.settle(division.getRaftConf());
            Candidacy candidacy = new Candidacy(running, running.getServerRpc()::requestVote);
            return MajorityCheck.run(division, candidacy, wanted.get().getServersInNewConf())
                    .thenCompose(confirmed -> ask(() -> running.setConfigurationAsync(new SetConfigurationRequest(
                            client, running.getId(), groupId, nextCall.getAndIncrement(), wanted.get()))))
                    .thenAccept(RatisMetadataLog::succeeded);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Returns true if a change of members has failed only because of another one.
     *
     * @param message that of the failure, which is all that a joining node receives
     */
    public static boolean isConcurrentChange(String message) {
        return message.contains("ReconfigurationInProgress") || message.contains("is different than the request");
    }

    private static void succeeded(RaftClientReply reply) {
        if (!reply.isSuccess()) {
            throw new CompletionException(reply.getException());
        }
    }

    @Override
    public void close() {
        QuorumStateMachine applying = machine;
        RaftServer running = server;
        if (applying != null) {
            applying.closing();
        }
        if (running != null) {
            if (running.getServerRpc() instanceof QuorumRpc rpc) {
                rpc.drain();
            }
            try {
                running.close();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot close the metadata log in " + config.dir(), e);
            } finally {
                caller.shutdown();
            }
        }
    }
}
