// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Checks that a leader can commit a change of members, before it begins one.
 *
 * <p>A change applies as soon as it is in the leader's log, and cannot be withdrawn. From then on, each commit and each
 * election needs a majority of the old voters and one of the new voters. Ratis (3.3.0) checks neither, and a leader
 * keeps its role for an election timeout after it has lost its majority.
 */
final class MajorityCheck {

    private final RaftServer.Division division;
    private final Candidacy candidacy;
    private final Map<RaftPeerId, CompletableFuture<Boolean>> responses = new HashMap<>();

    private MajorityCheck(RaftServer.Division division, Candidacy candidacy) {
        this.division = division;
        this.candidacy = candidacy;
    }

    /** Completes as soon as both majorities have responded, and fails if one does not. Does not block. */
    static CompletableFuture<Void> run(RaftServer.Division division, Candidacy candidacy, List<RaftPeer> newVoters) {
        MajorityCheck check = new MajorityCheck(division, candidacy);
        return CompletableFuture.allOf(
                check.majorityOf(division.getRaftConf().getCurrentPeers()), check.majorityOf(newVoters));
    }

    private CompletableFuture<Void> majorityOf(Collection<RaftPeer> voters) {
        CompletableFuture<Void> majority = new CompletableFuture<>();
        AtomicInteger needed = new AtomicInteger(voters.size() / 2 + 1);
        CompletableFuture<?>[] counted = voters.stream()
                .map(voter -> responses.computeIfAbsent(voter.getId(), this::ask))
                .map(response -> response.thenAccept(hasResponded -> {
                    if (hasResponded && needed.decrementAndGet() == 0) {
                        majority.complete(null);
                    }
                }))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.anyOf(majority, CompletableFuture.allOf(counted))
                .thenCompose(any -> majority.isDone() ? majority : CompletableFuture.failedFuture(noMajority(voters)));
    }

    /** A joining node is not asked: it cannot respond to a pre-vote yet, and Ratis waits until it has caught up. */
    private CompletableFuture<Boolean> ask(RaftPeerId voter) {
        boolean isJoining = division.getRaftConf().getPeer(voter, RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER) == null;
        return isJoining || voter.equals(division.getId())
                ? CompletableFuture.completedFuture(true)
                : candidacy.responds(division, voter);
    }

    private static IOException noMajority(Collection<RaftPeer> voters) {
        List<Integer> ids = voters.stream()
                .map(it -> QuorumConfig.Voter.nodeIdOf(it.getId().toString()))
                .sorted()
                .toList();
        return new IOException("no majority of the voters " + ids + " responds. Start them with their disks");
    }
}
