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
 * After a restart of all voters, elects a leader as soon as more than half are up. Ratis alone would first wait for an
 * election timeout, and the first voter to start would wait for a second, longer one.
 *
 * <p>Each voter asks the others when it has opened its log, so the one that completes the majority gets enough answers.
 * A voter that another asks for the first time checks too, as its log may be longer. No voter stands while there is a
 * leader, because its followers answer that they would not vote.
 */
final class FirstElection {

    private static final Logger LOG = LoggerFactory.getLogger(FirstElection.class);

    /** Voters that have just started may be slow. An absent one refuses the connection at once. */
    private static final long TIMEOUT_MS = 1_000;

    private final RaftServer server;
    private final Candidacy candidacy;

    /** The voters that have sent a pre-vote since there was last a leader. */
    private final Set<String> asked = ConcurrentHashMap.newKeySet();

    /** The number of requested checks that have not finished. */
    private final AtomicInteger unseen = new AtomicInteger();

    FirstElection(RaftServer server, Candidacy candidacy) {
        this.server = server;
        this.candidacy = candidacy;
    }

    /** Starts a check, because this node's log is open and reachable. Does not block. */
    void opened() {
        lookSoon();
    }

    /** Starts a check after another voter's first pre-vote. Does not block. */
    void askedBy(String voter, RaftGroupId group) throws IOException {
        if (server.getDivision(group).getInfo().getLeaderId() != null) {
            asked.clear();
        } else if (asked.add(voter)) {
            lookSoon();
        }
    }

    private void lookSoon() {
        if (unseen.getAndIncrement() == 0) { // else the running check repeats itself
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
            return; // a missing voter will ask when it starts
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
