// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The nodes with which this node's handshakes keep failing. Only outgoing connections count, so a stranger cannot cause
 * a problem in the status. Thread-safe.
 */
final class SecretMismatches {

    /** A refusal only closes the connection, as a stopping node also does once. */
    static final int MIN_FAILURES = 3;

    /** A node's entry expires this long after its last failed handshake. */
    static final long EXPIRY_MS = 60_000;

    private record Failures(String cause, long count, long lastMs) {}

    private final Map<PeerAddress, Failures> byNode = new HashMap<>();

    /** Counts a failed handshake, and returns true if that makes the node a mismatch. */
    synchronized boolean failed(PeerAddress node, String cause, long nowMs) {
        expire(nowMs);
        Failures before = byNode.get(node);
        long count = before == null ? 1 : before.count + 1;
        byNode.put(node, new Failures(cause, count, nowMs));
        return count == MIN_FAILURES;
    }

    /** Forgets a node that has completed a handshake, or no longer runs. */
    synchronized void clear(PeerAddress node) {
        byNode.remove(node);
    }

    /** Returns one message that names all mismatches, or none. */
    synchronized List<String> problems(long nowMs) {
        expire(nowMs);
        String all = byNode.entrySet().stream()
                .filter(it -> it.getValue().count >= MIN_FAILURES)
                .map(it -> "the node at " + it.getKey() + " " + it.getValue().cause)
                .sorted()
                .collect(Collectors.joining("; "));
        return all.isEmpty() ? List.of() : List.of(all);
    }

    private void expire(long nowMs) {
        byNode.values().removeIf(it -> nowMs - it.lastMs >= EXPIRY_MS);
    }
}
