// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import io.tailrace.broker.quorum.PeerTransport.Kind;
import io.tailrace.cluster.controller.ReleaseLevel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Carries Ratis' own messages over a {@link PeerTransport}. */
final class QuorumRpc implements RaftServerRpc {

    /** A request that takes longer waits for a hanging disk. */
    private static final long DRAIN_TIMEOUT_MS = 5_000;

    private final RpcType type;
    private final RaftServer server;
    private final PeerTransport transport;
    private final InetSocketAddress address;
    private final OwnVote vote;
    private final KeptVote kept;
    private final SlowFollowers slow;
    private final LostLeader lostLeader;
    private final FirstElection firstElection;
    private final Map<String, String> addresses = new ConcurrentHashMap<>();

    /** Each request of another node holds the read lock. */
    private final ReadWriteLock serving = new ReentrantReadWriteLock();

    private volatile boolean isDraining;
    private boolean open;

    QuorumRpc(
            RpcType type,
            RaftServer server,
            PeerTransport transport,
            KeptVote kept,
            SlowFollowers slow,
            String address) {
        this.type = type;
        this.server = server;
        this.transport = transport;
        this.kept = kept;
        this.slow = slow;
        this.vote = new OwnVote(server);
        Candidacy candidacy = new Candidacy(server, this::requestVote);
        this.lostLeader = new LostLeader(server, candidacy, this::isGone);
        this.firstElection = new FirstElection(server, candidacy);
        int colon = address.lastIndexOf(':');
        this.address = InetSocketAddress.createUnresolved(
                address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    }

    @Override
    public RpcType getRpcType() {
        return type;
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
        return address;
    }

    @Override
    public synchronized void start() throws IOException {
        if (!open) {
            transport.start(new Requests());
            open = true;
            firstElection.opened();
        }
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {
        for (RaftPeer peer : peers) {
            if (!peer.getId().equals(server.getId())) {
                addresses.put(peer.getId().toString(), peer.getAddress());
            }
        }
    }

    private final class Requests implements PeerTransport.Receiver {

        @Override
        public byte[] receive(Kind kind, byte[] request) throws IOException {
            serving.readLock().lock();
            try {
                if (isDraining) {
                    throw new IOException("this node is stopping");
                }
                return dispatch(kind, request);
            } finally {
                serving.readLock().unlock();
            }
        }

        private byte[] dispatch(Kind kind, byte[] request) throws IOException {
            return switch (kind) {
                case REQUEST_VOTE -> vote(RequestVoteRequestProto.parseFrom(request));
                case APPEND_ENTRIES -> append(AppendEntriesRequestProto.parseFrom(request));
                case INSTALL_SNAPSHOT -> install(InstallSnapshotRequestProto.parseFrom(request));
                case START_LEADER_ELECTION ->
                    server.startLeaderElection(StartLeaderElectionRequestProto.parseFrom(request))
                            .toByteArray();
            };
        }

        @Override
        public void lostConnection() {
            lostLeader.look();
        }
    }

    /**
     * Rejects further requests, and waits for those in progress. Ratis (3.3.0) closes its threads and files before its
     * transport, and would report each such request as a failure of the log.
     */
    void drain() {
        isDraining = true;
        try {
            if (serving.writeLock().tryLock(DRAIN_TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
                serving.writeLock().unlock();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** See {@link LostLeader#replace}. */
    void replaceLeader(int nodeId) {
        lostLeader.replace(nodeId);
    }

    /** See {@link SlowFollowers#responds}. */
    void voterResponds(int nodeId) {
        slow.responds(nodeId);
    }

    private boolean isGone(String voter) {
        String target = addresses.get(voter);
        return target != null && transport.isGone(QuorumConfig.Voter.nodeIdOf(voter), target);
    }

    /**
     * Rejects a request for another Raft id. A node that has lost its disk has a new id, but Ratis (3.3.0) would still
     * serve requests for the old one. The node would then count as a voter whose log and vote it has forgotten, and
     * shut its log down at the first election timeout.
     */
    private void checkRecipient(RaftRpcRequestProto header) throws IOException {
        if (!header.getReplyId().equals(server.getId().toByteString())) {
            throw new IOException(
                    "the request is for " + header.getReplyId().toStringUtf8() + ", but this is " + server.getId());
        }
    }

    /** A node that is too old gets no vote and no follower. It still gets the log, so it finds the controller that tells it why. */
    private void checkSender(RaftRpcRequestProto header) throws IOException {
        int sender = QuorumConfig.Voter.nodeIdOf(header.getRequestorId().toStringUtf8());
        if (transport.isTooOld(sender)) {
            throw new IOException(ReleaseLevel.refusal(sender));
        }
    }

    private byte[] vote(RequestVoteRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        checkSender(request.getServerRequest());
        RequestVoteReplyProto reply = server.requestVote(request);
        if (request.getPreVote()) {
            firstElection.askedBy(
                    request.getServerRequest().getRequestorId().toStringUtf8(),
                    RaftGroupId.valueOf(
                            request.getServerRequest().getRaftGroupId().getId()));
        } else if (reply.getServerReply().getSuccess()) {
            keep(request);
        }
        return reply.toByteArray();
    }

    private void keep(RequestVoteRequestProto request) throws IOException {
        kept.keep(
                request.getCandidateTerm(),
                request.getServerRequest().getRequestorId().toStringUtf8());
    }

    private byte[] append(AppendEntriesRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        checkSender(request.getServerRequest());
        AppendEntriesReplyProto reply = server.appendEntries(vote.toMember(request));
        kept.isIn(request.getLeaderTerm());
        vote.look(request.getServerRequest().getRaftGroupId().getId());
        return reply.toByteArray();
    }

    private byte[] install(InstallSnapshotRequestProto request) throws IOException {
        checkRecipient(request.getServerRequest());
        checkSender(request.getServerRequest());
        InstallSnapshotReplyProto reply = server.installSnapshot(withoutKnownMembers(request));
        vote.look(request.getServerRequest().getRaftGroupId().getId());
        return reply.toByteArray();
    }

    /**
     * Removes the configuration from a snapshot's chunk if this node has applied it, and so stored it. Ratis (3.3.0) would
     * drop it and add it again, without a lock. An election in between finds no voters, and shuts the log down.
     */
    private InstallSnapshotRequestProto withoutKnownMembers(InstallSnapshotRequestProto request) throws IOException {
        RaftServer.Division division = server.getDivision(
                RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId()));
        long index = request.getLastRaftConfigurationLogEntryProto().getIndex();
        boolean isKnown = division.getInfo().getLifeCycleState().isRunning()
                && index == division.getRaftConf().getLogEntryIndex()
                && index <= division.getInfo().getLastAppliedIndex();
        return isKnown
                ? request.toBuilder().clearLastRaftConfigurationLogEntryProto().build()
                : request;
    }

    /**
     * Ignores the order to shut down, which a leader of Ratis (3.3.0) gives to any candidate that is no longer a voter.
     * The node may have become an observer, or be about to join again.
     */
    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        if (!request.getPreVote()) {
            keep(request); // a candidate votes for itself, so make that vote durable first
        }
        return RequestVoteReplyProto.newBuilder()
                .mergeFrom(call(request.getServerRequest(), Kind.REQUEST_VOTE, request.toByteString()))
                .clearShouldShutdown()
                .build();
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        // Save the term here too: a sole voter becomes leader without the vote request that would have saved it.
        kept.isIn(request.getLeaderTerm());
        int follower = QuorumConfig.Voter.nodeIdOf(
                request.getServerRequest().getReplyId().toStringUtf8());
        if (request.getEntriesCount() > 0) {
            slow.beginWrite(follower);
        }
        try {
            return AppendEntriesReplyProto.parseFrom(
                    call(request.getServerRequest(), Kind.APPEND_ENTRIES, request.toByteString()));
        } finally {
            slow.endWrite(follower);
        }
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        return InstallSnapshotReplyProto.parseFrom(
                call(request.getServerRequest(), Kind.INSTALL_SNAPSHOT, request.toByteString()));
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        return StartLeaderElectionReplyProto.parseFrom(
                call(request.getServerRequest(), Kind.START_LEADER_ELECTION, request.toByteString()));
    }

    private byte[] call(RaftRpcRequestProto header, Kind kind, ByteString request) throws IOException {
        String peer = header.getReplyId().toStringUtf8();
        String target = addresses.get(peer);
        if (target == null) {
            throw new IOException("the address of voter " + peer + " is not known");
        }
        return transport.call(QuorumConfig.Voter.nodeIdOf(peer), target, kind, request.toByteArray());
    }

    @Override
    public void handleException(RaftPeerId voter, Exception failure, boolean reconnect) {
        // The transport has no state to reset, and Ratis retries by itself.
    }

    @Override
    public void close() {
        transport.close();
    }
}
