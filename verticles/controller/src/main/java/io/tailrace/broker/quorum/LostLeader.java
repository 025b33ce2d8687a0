// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election ({@link Candidacy}) as soon as the leader is known to be lost, without waiting for the election
 * timeout.
 *
 * <p>When a process ends, its machine closes its connections and refuses new ones. A hung leader or a lost machine does
 * neither, but the voters then miss its pings. A false alarm costs only a needless election.
 */
final class LostLeader {

    private static final Logger LOG = LoggerFactory.getLogger(LostLeader.class);

    /** The timeout for other voters to report the length of their logs. */
    private static final long ASK_MS = 500;

    private final RaftServer server;
    private final Candidacy candidacy;

    /** Returns true if the process of the voter with that Raft id has ended. Blocking. */
    private final Predicate<String> isGone;

    /**
     * The number of pending requests to check the leader. Several arrive at once, because a process that ends closes
     * several connections.
     */
    private final AtomicInteger unseen = new AtomicInteger();

    LostLeader(RaftServer server, Candidacy candidacy, Predicate<String> isGone) {
        this.server = server;
        this.candidacy = candidacy;
        this.isGone = isGone;
    }

    /**
     * Checks whether the leader's process has ended, and if so starts an election. Call this when any node's connection
     * has closed. Blocking; thread-safe.
     */
    void look() {
        look(isGone);
    }

    /** Starts an election if the given node still leads. Blocking; thread-safe. */
    void replace(int nodeId) {
        look(leader -> QuorumConfig.Voter.nodeIdOf(leader) == nodeId || isGone.test(leader));
    }

    private void look(Predicate<String> isLost) {
        if (unseen.getAndIncrement() > 0) {
            return; // a check is running, and will run again
        }
        int seen;
        do {
            seen = unseen.get();
            try {
                for (RaftGroupId group : server.getGroupIds()) {
                    succeed(server.getDivision(group), isLost);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (IOException | RuntimeException e) {
                boolean isStopping = e instanceof ServerNotReadyException
                        || server.getLifeCycleState().isClosingOrClosed();
                (isStopping ? LOG.atDebug() : LOG.atWarn())
                        .setCause(e)
                        .log("{}: could not start an early election", server.getId());
            }
        } while (unseen.addAndGet(-seen) > 0);
    }

    private void succeed(RaftServer.Division division, Predicate<String> isLost)
            throws IOException, InterruptedException {
        RaftPeerId leader = division.getInfo().getLeaderId();
        if (leader == null || !follows(division, leader)) {
            return;
        }
        List<RaftPeerId> left = division.getRaftConf().getCurrentPeers().stream()
                .map(RaftPeer::getId)
                .filter(it -> !it.equals(leader))
                .toList();
        boolean canElect =
                left.size() > division.getRaftConf().getCurrentPeers().size() / 2;
        if (!left.contains(server.getId()) || !canElect || !isLost.test(leader.toString())) {
            return;
        }
        Candidacy.awaitTurn(candidacy.ask(
                division, left.stream().filter(it -> !it.equals(server.getId())).toList(), ASK_MS));
        if (follows(division, leader)) {
            LOG.info("{}: the leader {} is lost; stands for election", server.getId(), leader);
            candidacy.stand(division, leader);
        }
    }

    private static boolean follows(RaftServer.Division division, RaftPeerId leader) {
        DivisionInfo info = division.getInfo();
        return info.isFollower() && leader.equals(info.getLeaderId());
    }
}
