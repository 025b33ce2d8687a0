// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.io.IOException;
import java.util.Collection;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.LeaderElectionManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allows or prevents this node's candidacy in elections. As in the Raft dissertation (4.1), the node is a voter if the
 * latest configuration in its own log says so, committed or not. Only a leader's messages change the log, so the
 * configuration is checked after each of them.
 *
 * <p>This class works around two behaviours of Ratis 3.3.0:
 *
 * <ul>
 *   <li>Ratis treats an observer that was added at runtime as a follower. If it loses the leader, it starts an
 *       election, finds that it has no vote, and shuts its server down. So does a returning node whose log has its
 *       removal, but not yet its new admission. So the elections of a node without a vote are paused.
 *   <li>The leader that added such an observer marks it as "initializing" forever. The observer then casts no vote,
 *       even after its promotion, until it sees another leader. So that flag is cleared once its own log lists it as a
 *       member.
 * </ul>
 *
 * <p>Safe from any thread.
 */
final class OwnVote {

    private static final Logger LOG = LoggerFactory.getLogger(OwnVote.class);

    private final RaftServer server;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong nextCall = new AtomicLong();

    /** The configuration that was applied last. This field and the next are guarded by this. */
    private @Nullable RaftConfiguration seen;

    /** Whether this node may start elections. Initially true, as in Ratis. */
    private boolean stands = true;

    OwnVote(RaftServer server) {
        this.server = server;
    }

    /** Clears the request's "initializing" flag if this node's log already lists it as a member. */
    AppendEntriesRequestProto toMember(AppendEntriesRequestProto request) throws IOException {
        if (!request.getInitializing()) {
            return request;
        }
        RaftConfiguration conf = server.getDivision(RaftGroupId.valueOf(
                        request.getServerRequest().getRaftGroupId().getId()))
                .getRaftConf();
        return votes(conf) || observes(conf)
                ? request.toBuilder().setInitializing(false).build()
                : request;
    }

    /**
     * Pauses or resumes this node's elections to match the configuration in its log. Call this after each message that
     * may have changed the log.
     */
    synchronized void look(ByteString groupId) throws IOException {
        RaftGroupId group = RaftGroupId.valueOf(groupId);
        RaftServer.Division division = server.getDivision(group);
        RaftConfiguration conf = division.getRaftConf();
        if (conf.equals(seen) || !division.getInfo().getLifeCycleState().isRunning()) {
            return;
        }
        boolean standing = votes(conf);
        if (standing != stands) {
            announce(group, standing);
        }
        stands = standing;
        seen = conf;
    }

    private void announce(RaftGroupId group, boolean standing) throws IOException {
        long call = nextCall.getAndIncrement();
        LeaderElectionManagementRequest request = standing
                ? LeaderElectionManagementRequest.newResume(client, server.getId(), group, call)
                : LeaderElectionManagementRequest.newPause(client, server.getId(), group, call);
        try {
            RaftClientReply reply =
                    server.leaderElectionManagementAsync(request).join(); // does not block: Ratis only sets a flag
            if (!reply.isSuccess()) {
                throw new IOException(
                        "the metadata log refused to pause or resume the candidacy of this node", reply.getException());
            }
        } catch (CompletionException e) {
            throw new IOException(
                    "this node could not pause or resume its candidacy in the metadata log", e.getCause());
        }
        LOG.info("node={} {} in the metadata log", server.getId(), standing ? "votes" : "observes");
    }

    private boolean votes(RaftConfiguration conf) {
        return contains(conf.getCurrentPeers());
    }

    private boolean observes(RaftConfiguration conf) {
        return contains(conf.getCurrentPeers(RaftPeerRole.LISTENER));
    }

    private boolean contains(Collection<RaftPeer> peers) {
        RaftPeerId self = server.getId();
        return peers.stream().anyMatch(it -> it.getId().equals(self));
    }
}
