// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides which node starts a new cluster. The Raft log cannot decide that, as it does not exist yet. Pure.
 *
 * <p>A node without data asks all configured addresses. If one belongs to a cluster, the node joins that. Otherwise all
 * {@link Founders} must respond that they have no data. The one with the lowest node id then asks for their consent, and starts
 * the cluster when all consent. So no second cluster begins while any founder has its disk, however late it is.
 *
 * <p>A node consents to one node at a time, for {@link #CONSENT_MS}, which is long after the candidate has given up. So two
 * nodes that see different parts of the network cannot both start a cluster.
 */
final class FormationVote {

    /** How long a consent binds. */
    static final long CONSENT_MS = 30_000;

    /** How long a candidate may use the consent that it got. */
    static final long USE_MS = 10_000;

    /**
     * What one address answered.
     *
     * @param clusterId empty if it has no data
     * @param consents whether it consents to this node
     * @param founders its {@link #founderCount}
     */
    record Response(int nodeId, String clusterId, boolean consents, int founders) {}

    /**
     * The result of one round of greetings.
     *
     * @param responses of the other nodes
     * @param silent the configured addresses that did not respond
     */
    record Round(List<Response> responses, Collection<PeerAddress> silent, boolean askedForConsent, long tookMs) {}

    /** What to do. */
    sealed interface Verdict {

        /** Become part of this cluster. */
        record Join(String clusterId) implements Verdict {}

        /** Begin a cluster. */
        record Begin() implements Verdict {}

        /** Ask again, and for consent too. */
        record Candidate() implements Verdict {}

        /** Ask again later. */
        record Wait(String why) implements Verdict {}
    }

    private final int nodeId;
    private Founders founders;
    private int consentedTo = -1;
    private long consentedMs;
    private boolean begun;

    FormationVote(int nodeId, Founders founders) {
        this.nodeId = nodeId;
        this.founders = founders;
    }

    /** See {@link Founders#anyMajority}. */
    void restored() {
        founders = founders.anyMajority();
    }

    /** See {@link Founders#countById}. */
    int founderCount() {
        return founders.countById();
    }

    /** Returns true if this node, which has no data, consents that the candidate begins the cluster. */
    boolean consent(int candidate, long nowMs) {
        if (founders.equals(Founders.NONE)) {
            return false;
        }
        if (begun) {
            return false; // a slow disk may take longer to store the cluster id than a consent binds
        }
        if (candidate > nodeId) {
            return false; // the lower node id has priority; this response makes the candidate withdraw
        }
        if (consentedTo != candidate && consentedTo >= 0 && nowMs - consentedMs < CONSENT_MS) {
            return false;
        }
        consentedTo = candidate;
        consentedMs = nowMs;
        return true;
    }

    /** Decides from the responses of one round. */
    Verdict verdict(Round round, long nowMs) {
        Set<String> clusters = new TreeSet<>();
        round.responses().stream()
                .map(Response::clusterId)
                .filter(id -> !id.isEmpty())
                .forEach(clusters::add);
        if (clusters.size() > 1) {
            return await("the addresses belong to different clusters: " + clusters);
        }
        if (!clusters.isEmpty()) {
            return new Verdict.Join(clusters.iterator().next());
        }
        if (founders.equals(Founders.NONE)) {
            return await("no cluster responds, and cluster.begin.nodes=-1 forbids beginning one");
        }
        Founders needed = founders.atLeast(
                round.responses().stream().mapToInt(Response::founders).max().orElse(0));
        if (!needed.includes(nodeId)) {
            return await("no cluster responds, and only the node ids up to cluster.begin.nodes=" + needed.maxId()
                    + " begin one. For other ids, list each node in controller.quorum.bootstrap.servers");
        }
        List<Response> others = round.responses().stream()
                .filter(it -> needed.includes(it.nodeId()))
                .toList();
        TreeSet<Integer> present = new TreeSet<>(Set.of(nodeId));
        others.forEach(it -> present.add(it.nodeId()));
        Optional<String> missing = needed.missing(present, round.silent());
        if (missing.isPresent()) {
            return await(missing.get() + "; all are needed to begin a cluster, because a missing node may have one."
                    + " To begin with fewer nodes, lower cluster.begin.nodes on all of them");
        }
        if (present.first() < nodeId) {
            return await("node " + present.first() + " begins the cluster");
        }
        if (!consent(nodeId, nowMs)) {
            return await("node " + consentedTo + " may be about to begin the cluster");
        }
        begun = round.askedForConsent()
                && round.tookMs() < USE_MS
                && others.stream().allMatch(Response::consents);
        return begun ? new Verdict.Begin() : new Verdict.Candidate();
    }

    /** A node that waits withdraws the consent to itself, so that no other candidate waits for it to expire. */
    private Verdict await(String why) {
        if (consentedTo == nodeId) {
            consentedTo = -1;
        }
        return new Verdict.Wait(why);
    }
}
