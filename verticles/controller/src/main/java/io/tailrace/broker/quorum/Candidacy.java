// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Starts an election before Ratis' own timeout. All voters notice a missing leader at the same time, and would split
 * the vote. So they compare their logs and become candidates one after the other, the longest log first. To Ratis this
 * looks like a leadership transfer to this node.
 *
 * <p>Safety does not depend on this class: a voter that lacks committed entries is not elected.
 */
record Candidacy(RaftServer server, Voters voters) {

    /**
     * The delay between two candidates. An election takes a few tens of milliseconds, but several hundred on a busy
     * machine. A split vote costs a whole election timeout, which is far more than this wait.
     */
    private static final long TURN_MS = 500;

    /** Sends a vote request to another voter. Blocking. */
    @FunctionalInterface
    interface Voters {
        RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException;
    }

    /**
     * The result of a pre-vote.
     *
     * @param votes the number of other voters that would vote for this node now
     * @param ahead the number of voters that become candidates before this node: those with a longer log, or with an
     *     equal log and an earlier name
     */
    record Prospect(int votes, int ahead) {

        private static final Prospect NONE = new Prospect(0, 0);

        private Prospect and(Prospect other) {
            return new Prospect(votes + other.votes, ahead + other.ahead);
        }
    }

    /** Runs a pre-vote, which changes no state. It waits at most {@code timeoutMs} for each voter. */
    Prospect ask(RaftServer.Division division, List<RaftPeerId> others, long timeoutMs) {
        TermIndex own = lastEntry(division);
        List<CompletableFuture<Prospect>> answers = new ArrayList<>();
        for (RaftPeerId other : others) {
            answers.add(CompletableFuture.supplyAsync(() -> ask(other, division, own), Thread::startVirtualThread)
                    .completeOnTimeout(Prospect.NONE, timeoutMs, TimeUnit.MILLISECONDS)
                    .exceptionally(unreachable -> Prospect.NONE));
        }
        return answers.stream().map(CompletableFuture::join).reduce(Prospect.NONE, Prospect::and);
    }

    /** Completes with true if a member responds to a pre-vote, with or without its vote, and knows no later term. */
    CompletableFuture<Boolean> responds(RaftServer.Division division, RaftPeerId member) {
        long term = division.getInfo().getCurrentTerm();
        return CompletableFuture.supplyAsync(
                        () -> preVote(member, division, lastEntry(division)).getTerm() <= term,
                        Thread::startVirtualThread)
                .exceptionally(unreachable -> false);
    }

    /** Waits while the voters ahead of this one stand for election. */
    static void awaitTurn(Prospect prospect) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(prospect.ahead() * TURN_MS);
    }

    /**
     * Starts an election.
     *
     * @param leader the last known leader, or this node if there was none
     */
    void stand(RaftServer.Division division, RaftPeerId leader) throws IOException {
        server.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(header(leader, server.getId(), division))
                .setLeaderLastEntry(lastEntry(division).toProto())
                .build());
    }

    private static TermIndex lastEntry(RaftServer.Division division) {
        @Nullable TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        return last == null ? TermIndex.INITIAL_VALUE : last;
    }

    private Prospect ask(RaftPeerId other, RaftServer.Division division, TermIndex own) {
        RequestVoteReplyProto reply = preVote(other, division, own);
        int order = TermIndex.valueOf(reply.getLastEntry()).compareTo(own);
        boolean isAhead = order > 0
                || order == 0 && other.toString().compareTo(server.getId().toString()) < 0;
        return new Prospect(reply.getServerReply().getSuccess() ? 1 : 0, isAhead ? 1 : 0);
    }

    private RequestVoteReplyProto preVote(RaftPeerId other, RaftServer.Division division, TermIndex own) {
        try {
            return voters.requestVote(RequestVoteRequestProto.newBuilder()
                    .setServerRequest(header(server.getId(), other, division))
                    .setCandidateTerm(division.getInfo().getCurrentTerm())
                    .setCandidateLastEntry(own.toProto())
                    .setPreVote(true)
                    .build());
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    private static RaftRpcRequestProto header(RaftPeerId from, RaftPeerId to, RaftServer.Division division) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(from.toByteString())
                .setReplyId(to.toByteString())
                .setRaftGroupId(
                        ProtoUtils.toRaftGroupIdProtoBuilder(division.getGroup().getGroupId()))
                .build();
    }
}
