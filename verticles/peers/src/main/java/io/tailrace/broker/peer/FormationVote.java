// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides which node starts a new cluster. The Raft log cannot decide that, as it does not exist yet. Pure.
 *
 * <p>A node without data asks all configured addresses. If one belongs to a cluster, the node joins that. Otherwise more than
 * half of the addresses, including its own, must answer that they have no data. The one with the lowest node id then asks for
 * their consent, and starts the cluster when more than half consent. A node consents to one node at a time, for
 * {@link #CONSENT_MS}, which is long after the candidate has given up. So two nodes that see different halves of the network
 * cannot both start a cluster.
 *
 * <p>So a node that lost its disk never starts a second cluster while half of the others are there to report the first.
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
     */
    record Response(int nodeId, String clusterId, boolean consents) {}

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
    private int consentedTo = -1;
    private long consentedMs;

    FormationVote(int nodeId) {
        this.nodeId = nodeId;
    }

    /** Whether this node, which has no data, consents that another one begins the cluster. */
    boolean consent(int candidate, long nowMs) {
        if (candidate > nodeId) {
            return false; // the candidate gives way when it reads this response, so the consent would only block this
            // node
        }
        if (consentedTo != candidate && consentedTo >= 0 && nowMs - consentedMs < CONSENT_MS) {
            return false;
        }
        consentedTo = candidate;
        consentedMs = nowMs;
        return true;
    }

    /**
     * Decides from the responses of one round.
     *
     * @param addresses how many nodes were asked, including this one
     * @param answers the responses of the other nodes
     * @param askedForConsent whether this round asked for consent
     * @param roundMs how long the round took
     */
    Verdict verdict(int addresses, List<Response> answers, boolean askedForConsent, long roundMs, long nowMs) {
        Set<String> clusters = new TreeSet<>();
        answers.stream().map(Response::clusterId).filter(id -> !id.isEmpty()).forEach(clusters::add);
        if (clusters.size() > 1) {
            return new Verdict.Wait("the addresses belong to different clusters: " + clusters);
        }
        Optional<String> cluster = clusters.stream().findFirst();
        if (cluster.isPresent()) {
            return new Verdict.Join(cluster.get());
        }
        int majority = addresses / 2 + 1;
        if (answers.size() + 1 < majority) {
            return new Verdict.Wait("only " + (answers.size() + 1) + " of " + addresses + " nodes are there; "
                    + majority + " are needed to begin a cluster");
        }
        if (answers.stream().anyMatch(it -> it.nodeId() < nodeId)) {
            if (consentedTo == nodeId) {
                consentedTo = -1; // only this node could use it, and will not: the other need not wait
            }
            return new Verdict.Wait("another node begins the cluster");
        }
        if (!consent(nodeId, nowMs)) {
            return new Verdict.Wait("node " + consentedTo + " may be about to begin the cluster");
        }
        long consents = answers.stream().filter(Response::consents).count() + 1;
        return askedForConsent && roundMs < USE_MS && consents >= majority
                ? new Verdict.Begin()
                : new Verdict.Candidate();
    }
}
