// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * After a restart of all voters, elects a leader as soon as a majority is up. Ratis alone would first wait for an
 * election timeout, and the first voter to start would wait for a second, longer one.
 *
 * <p>Each voter sends a pre-vote to the others when it has opened its log, so the one that completes the majority gets
 * enough responses. A voter that receives a first pre-vote from another runs the same check, because its own log may be
 * longer. No election starts while there is a leader, because its followers reject pre-votes.
 */
final class FirstElection {

    private static final Logger LOG = LoggerFactory.getLogger(FirstElection.class);

    /**
     * The timeout of a pre-vote. It allows for voters that have just started; one that is down refuses the connection
     * at once.
     */
    private static final long TIMEOUT_MS = 1_000;

    private final RaftServer server;
    private final Candidacy candidacy;

    /** The voters that have sent a pre-vote since there was last a leader. */
    private final Set<String> asked = ConcurrentHashMap.newKeySet();

    /** The number of pending requests to check whether an election is needed. */
    private final AtomicInteger unseen = new AtomicInteger();

    FirstElection(RaftServer server, Candidacy candidacy) {
        this.server = server;
        this.candidacy = candidacy;
    }

    /** Checks in the background whether an election is needed. Call this when this node's log is open and reachable. */
    void opened() {
        lookSoon();
    }

    /**
     * Checks in the background whether an election is needed, if this is that voter's first pre-vote since the log had
     * a leader.
     */
    void askedBy(String voter, RaftGroupId group) throws IOException {
        if (server.getDivision(group).getInfo().getLeaderId() != null) {
            asked.clear();
        } else if (asked.add(voter)) {
            lookSoon();
        }
    }

    private void lookSoon() {
        if (unseen.getAndIncrement() == 0) { // otherwise a check is running, and will run again
            Thread.startVirtualThread(() -> {
                int seen;
                do {
                    seen = unseen.get();
                    look();
                } while (unseen.addAndGet(-seen) > 0);
            });
        }
    }

    private void look() {
        try {
            for (RaftGroupId group : server.getGroupIds()) {
                elect(server.getDivision(group));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException e) {
            LOG.info("{}: waits for a leader of the metadata log: {}", server.getId(), e.toString());
        }
    }

    private void elect(RaftServer.Division division) throws IOException, InterruptedException {
        List<RaftPeerId> voters = division.getRaftConf().getCurrentPeers().stream()
                .map(RaftPeer::getId)
                .toList();
        long term = division.getInfo().getCurrentTerm();
        if (!voters.contains(server.getId()) || voters.size() == 1 || !isLeaderless(division, term)) {
            return;
        }
        Candidacy.Prospect prospect = candidacy.ask(
                division,
                voters.stream().filter(it -> !it.equals(server.getId())).toList(),
                TIMEOUT_MS);
        if (1 + prospect.votes() <= voters.size() / 2) {
            return; // No majority yet. When another voter starts, its pre-vote triggers this check again
        }
        Candidacy.awaitTurn(prospect);
        if (isLeaderless(division, term)) {
            LOG.info("{}: the metadata log has no leader yet; starting an election", server.getId());
            candidacy.stand(division, server.getId());
        }
    }

    /** Returns true if there is no leader, and no election has started since that term. */
    private static boolean isLeaderless(RaftServer.Division division, long term) {
        DivisionInfo info = division.getInfo();
        return info.isFollower() && info.getLeaderId() == null && info.getCurrentTerm() == term;
    }
}
