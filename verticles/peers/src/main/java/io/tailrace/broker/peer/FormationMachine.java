// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.tailrace.broker.peer.FormationMessages.FromLeader;
import io.tailrace.broker.peer.FormationMessages.Hello;
import io.tailrace.broker.peer.FormationMessages.Join;
import io.tailrace.broker.peer.FormationMessages.Reply;
import io.tailrace.broker.peer.FormationVote.Verdict;
import io.tailrace.broker.quorum.Lineage;
import io.tailrace.cluster.metadata.QuorumView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides how a node finds its cluster, joins the metadata log and keeps its place there. It does no I/O and reads no
 * clock; {@link ClusterFormation} sends the greetings of each round, and carries out the effects. Not thread-safe.
 */
final class FormationMachine {

    static final long ROUND_MS = 300;

    /** The interval after this node has joined, to notice that it was removed or that a node has moved. */
    private static final long GREETING_MS = 5_000;

    private static final long REPORTED_WAIT_MS = 10_000;

    /** While all nodes answered last time and there is a leader, only one greeting in this many is sent. */
    private static final int GREETINGS_SPARED = 12;

    enum State {
        /** The node looks for its cluster and opens its data, until {@link FormationMachine#takePart} is called. */
        DISCOVERING,
        /**
         * Asks for admission, unless its log lists it and has a leader. The list alone proves nothing, because the node
         * may have been unregistered while it was down.
         */
        JOINING,
        /**
         * Asks again after a failure, whatever its log says. A leader contacts a node before it admits it. If it then
         * gives up, the node has a leader, and its old log may list it.
         */
        RETRYING,
        /** Has joined. It stops if it is removed, but outlasts a second process with its id. */
        MEMBER,
        /** A member that asks for admission again, because another process has displaced it, or a request has failed. */
        REJOINING
    }

    /**
     * The situation at the start of a round.
     *
     * @param greets false if the round sends nothing
     * @param isListed true if the node's log lists it, and nothing contradicts that
     */
    record Round(boolean greets, boolean isListed, boolean hasLeader) {

        /** Returns the time between the end of this round and the next. */
        long pauseMs() {
            return isListed ? GREETING_MS : ROUND_MS;
        }
    }

    sealed interface Effect {
        /** The node must stop, because it cannot be part of this cluster. */
        record Refuse(String reason) implements Effect {}

        /** The node must stop, because it was removed from the metadata log. */
        record Leave() implements Effect {}

        record ReportDisplacement(String reason) implements Effect {}

        record ReportWait(String reason) implements Effect {}

        /** The result goes to {@link FormationMachine#joinEnded} before the next round. */
        record AskToJoin(PeerAddress leader, Join request) implements Effect {}
    }

    private final NodeEndpoints self;
    private final FormationVote vote;
    private State state = State.DISCOVERING;
    private boolean isStopped;
    private boolean observes;
    private boolean onlyJoins;
    private String clusterId = "";
    private String directoryId = "";
    private Optional<String> displacement = Optional.empty();
    private Set<PeerAddress> referred = Set.of();

    /** The number of greetings that are still to be left out. */
    private int spared;

    /** How long this node has been without a leader of the metadata log, by its rounds. */
    private long waitedMs;

    private String reportedWait = "";

    FormationMachine(NodeEndpoints self, Founders founders) {
        this.self = self;
        this.vote = new FormationVote(self.nodeId(), founders);
    }

    void onlyObserve() {
        observes = true;
    }

    void onlyJoin() {
        onlyJoins = true;
    }

    void restored() {
        vote.restored();
    }

    /** Ends the rounds in any state. The node still responds to greetings. */
    void stop() {
        isStopped = true;
    }

    boolean isStopped() {
        return isStopped;
    }

    State state() {
        return state;
    }

    String clusterId() {
        return clusterId;
    }

    /** Returns why this node is not ready, while another process has its place in the metadata log. */
    Optional<String> displacement() {
        return displacement;
    }

    /** Returns the leader addresses from the last responses. The bootstrap list may not contain the leader. */
    Set<PeerAddress> referred() {
        return referred;
    }

    boolean isForeign(String otherClusterId) {
        return !clusterId.isEmpty() && !otherClusterId.isEmpty() && !clusterId.equals(otherClusterId);
    }

    /** Notes a message from a node of that cluster. After one from another cluster, the next round is not left out. */
    void heardFrom(String otherClusterId) {
        if (isForeign(otherClusterId)) {
            spared = 0;
        }
    }

    Hello hello(boolean isCandidate) {
        return new Hello(Optional.of(self), clusterId, isCandidate, directoryId);
    }

    /**
     * Responds to a greeting.
     *
     * @param holder the address of another process that has the sender's id
     * @param addresses those of the other nodes, by id
     */
    Reply reply(
            Hello hello,
            Optional<PeerAddress> holder,
            QuorumView view,
            Map<Integer, PeerAddress> addresses,
            long nowMs) {
        if (observes && clusterId.isEmpty()) {
            return Reply.ANONYMOUS;
        }
        int nodeId = idOf(hello.sender());
        boolean consents = clusterId.isEmpty()
                && !onlyJoins
                && holder.isEmpty()
                && hello.isCandidate()
                && vote.consent(nodeId, nowMs);
        FromLeader fromLeader = view.leaderId() == self.nodeId()
                ? new FromLeader(
                        holder.isEmpty() ? Optional.of(List.copyOf(addresses.values())) : Optional.empty(),
                        view.members().anyMatch(it -> it.nodeId() == nodeId) ? -1 : view.term(),
                        view.members().anyMatch(it -> isReplaced(it, nodeId, hello.directoryId())))
                : FromLeader.NONE;
        return new Reply(
                Optional.of(self),
                clusterId,
                directoryId,
                holder.map(PeerAddress::toString),
                consents,
                vote.founderCount(),
                view.leaderId(),
                Optional.ofNullable(addresses.get(view.leaderId())),
                fromLeader);
    }

    /** Decides from one round of a node that does not know its cluster. */
    Verdict discover(Replies replies, boolean wasCandidate, long tookMs, long nowMs) {
        Verdict verdict = vote.verdict(
                new FormationVote.Round(
                        replies.votes(self.nodeId()), replies.silent(self.address()), wasCandidate, tookMs),
                nowMs);
        if (verdict instanceof Verdict.Join it) {
            identified(it.clusterId());
            return verdict;
        }
        if (onlyJoins) {
            return new Verdict.Wait("it has data but no metadata log, and no node with one responds."
                    + " Start such a node, or set metadata.log.dir to the directory that has __cluster_metadata");
        }
        return observes ? new Verdict.Wait("there is no cluster yet, and a node without storage begins none") : verdict;
    }

    void identified(String ownClusterId) {
        clusterId = ownClusterId;
    }

    void takePart(String ownClusterId, String ownDirectoryId) {
        clusterId = ownClusterId;
        directoryId = ownDirectoryId;
        state = State.JOINING;
    }

    /** @param isInTouch true while the controller accepts this node's heartbeats */
    Round beginRound(QuorumView view, boolean isInTouch) {
        boolean hasLeader = view.leaderId() >= 0;
        if (hasLeader) {
            waitedMs = 0;
            reportedWait = "";
        }
        if (view.leaderId() == self.nodeId()) {
            state = hasJoined() ? State.MEMBER : State.JOINING; // a leader has nobody to ask
        }
        boolean isListed = (state == State.JOINING || state == State.MEMBER)
                && view.members()
                        .anyMatch(it ->
                                it.nodeId() == self.nodeId() && it.directoryId().equals(directoryId));
        boolean greets = true;
        if (isListed && hasLeader) {
            state = State.MEMBER;
            if (spared > 0 && isInTouch) {
                spared--;
                greets = false;
            }
        }
        return new Round(greets, isListed, hasLeader);
    }

    /**
     * Decides from the responses to a round's greetings.
     *
     * @param view the state of the metadata log after the responses
     * @param addresses those of the other nodes, by id
     */
    List<Effect> endRound(Round round, Replies replies, QuorumView view, Map<Integer, PeerAddress> addresses) {
        List<Effect> effects = new ArrayList<>();
        stopIfExcluded(replies, view, effects);
        checkDisplacement(replies, view, effects);
        spared = replies.isComplete() && foreignAmong(replies).isEmpty() && displacement.isEmpty()
                ? GREETINGS_SPARED - 1
                : 0;
        List<Reply> led = ofOwnCluster(replies).filter(it -> it.leaderId() >= 0).toList();
        referred = led.stream().flatMap(it -> it.leaderAddress().stream()).collect(Collectors.toSet());
        // A leader's own response comes first. A node whose admission was cut short names the former leader forever.
        Optional<PeerAddress> leader = led.stream()
                .sorted(Comparator.comparing(it -> it.leaderId() != idOf(it.sender())))
                .flatMap(it -> Optional.ofNullable(addresses.get(it.leaderId())).stream())
                .findFirst();
        if (!round.hasLeader()) {
            waitedMs += round.pauseMs();
            String reason = leader.map(
                            it -> "the controller at " + it + " has not reached it at " + self.address() + " yet")
                    .orElseGet(() -> "no other node that answers knows a controller" + lostVoters(replies, view));
            if (waitedMs >= REPORTED_WAIT_MS && !reason.equals(reportedWait)) {
                reportedWait = reason;
                effects.add(new Effect.ReportWait(reason));
            }
        }
        if (!isStopped && leader.isPresent() && !(round.isListed() && hasJoined())) {
            Join request = new Join(self.nodeId(), directoryId, self.address(), clusterId, observes);
            effects.add(new Effect.AskToJoin(leader.get(), request));
        }
        return effects;
    }

    void joinEnded(boolean isAdmitted) {
        if (isAdmitted) {
            state = State.MEMBER;
        } else {
            state = hasJoined() ? State.REJOINING : State.RETRYING;
        }
    }

    /** Only configured addresses count: a stranger that names this node in its own list does not get its clients. */
    List<ForeignNodes.Node> foreignAmong(Replies replies) {
        return replies.ofListed()
                .filter(it -> isForeign(it.clusterId()) && it.sender().isPresent())
                .map(it -> new ForeignNodes.Node(idOf(it.sender()), it.clusterId(), it.leaderId() >= 0))
                .distinct()
                .toList();
    }

    private boolean hasJoined() {
        return state == State.MEMBER || state == State.REJOINING;
    }

    private Stream<Reply> ofOwnCluster(Replies replies) {
        return replies.all().filter(it -> !isForeign(it.clusterId()));
    }

    /**
     * Stops this node if it must not be part of the cluster. Heartbeats cannot detect a removal after a controller change, because
     * they still go to the old controller. A leader of an earlier term is ignored: it may have missed the admission.
     */
    private void stopIfExcluded(Replies replies, QuorumView view, List<Effect> effects) {
        Optional<String> refusal = replies.all()
                .map(it -> Lineage.parse(it.clusterId()))
                .filter(it -> it.supersedes(Lineage.parse(clusterId)))
                .findFirst()
                .map(it -> "The cluster was recovered from the nodes " + it.survivors()
                        + ", and this node's data is from"
                        + " before that. Move its directories away and start it again; it then joins as an empty node.")
                .or(() -> hasJoined() ? Optional.empty() : replies.duplicate(self.nodeId()));
        boolean isAbsent = ofOwnCluster(replies).anyMatch(it -> it.fromLeader().absentInTerm() >= view.term());
        if (refusal.isPresent()) {
            stop();
            effects.add(new Effect.Refuse(refusal.get()));
        } else if (isAbsent && hasJoined() && !isStopped) {
            stop();
            effects.add(new Effect.Leave());
        }
    }

    /** Checks whether another process with this node's id has replaced it in the quorum during an outage. */
    private void checkDisplacement(Replies replies, QuorumView view, List<Effect> effects) {
        if (!hasJoined()) {
            return;
        }
        Optional<String> duplicate = replies.duplicate(self.nodeId());
        Optional<String> before = displacement;
        if (ofOwnCluster(replies).anyMatch(it -> it.fromLeader().isDisplaced())) {
            state = State.REJOINING;
            displacement =
                    duplicate.or(() -> Optional.of("another process has taken the place of node " + self.nodeId()));
        } else {
            displacement = duplicate.filter(any -> view.leaderId() < 0);
        }
        if (displacement.isPresent() && !displacement.equals(before)) {
            effects.add(new Effect.ReportDisplacement(displacement.get()));
        }
    }

    /** Names the voters that respond with another directory, if the remaining ones are no majority. */
    private String lostVoters(Replies replies, QuorumView view) {
        List<Integer> lost = view.voters().stream()
                .filter(voter ->
                        ofOwnCluster(replies).anyMatch(it -> isReplaced(voter, idOf(it.sender()), it.directoryId())))
                .map(QuorumView.Member::nodeId)
                .toList();
        return lost.isEmpty() || 2 * lost.size() < view.voters().size()
                ? ""
                : ". The voters " + lost + " have new directories, so there is no majority."
                        + " Mount their disks or, if those are lost for good, run: tailrace recover";
    }

    /** Returns true if the node now has another directory than this member. An empty id is unknown. */
    private static boolean isReplaced(QuorumView.Member member, int nodeId, String directoryId) {
        return member.nodeId() == nodeId
                && !directoryId.isEmpty()
                && !member.directoryId().equals(directoryId);
    }

    private static int idOf(Optional<NodeEndpoints> sender) {
        return sender.map(NodeEndpoints::nodeId).orElse(-1);
    }
}
