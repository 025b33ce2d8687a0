// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * Makes Ratis use a {@link PeerTransport} instead of its own, which would open a port on every interface and load a second
 * network stack. It is public only because Ratis creates it by class name.
 */
public final class QuorumRpcType implements RpcType {

    private static final String TRANSPORT = "tailrace.transport";
    private static final String KEPT = "tailrace.kept";
    private static final String JOINING = "tailrace.joining";
    private static final String ADDRESS = "tailrace.address";

    static Parameters parameters(PeerTransport transport, KeptVote kept, JoiningMembers joining, String address) {
        Parameters parameters = new Parameters();
        parameters.put(TRANSPORT, transport, PeerTransport.class);
        parameters.put(KEPT, kept, KeptVote.class);
        parameters.put(JOINING, joining, JoiningMembers.class);
        parameters.put(ADDRESS, address, String.class);
        return parameters;
    }

    @Override
    public String name() {
        return getClass().getName();
    }

    @Override
    public ServerFactory newFactory(Parameters parameters) {
        PeerTransport transport = parameters.getNonNull(TRANSPORT, PeerTransport.class);
        KeptVote kept = parameters.getNonNull(KEPT, KeptVote.class);
        String address = parameters.getNonNull(ADDRESS, String.class);
        JoiningMembers joining = parameters.getNonNull(JOINING, JoiningMembers.class);
        SlowFollowers slow = new SlowFollowers();
        return new ServerFactory() {
            @Override
            public LogAppender newLogAppender(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
                slow.add(follower);
                joining.add(follower, division.getRaftConf());
                return ServerFactory.super.newLogAppender(division, leader, follower);
            }

            @Override
            public RaftServerRpc newRaftServerRpc(RaftServer server) {
                return new QuorumRpc(QuorumRpcType.this, server, transport, kept, slow, address);
            }

            @Override
            public RpcType getRpcType() {
                return QuorumRpcType.this;
            }
        };
    }
}
