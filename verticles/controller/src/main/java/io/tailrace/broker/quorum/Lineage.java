// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import java.util.Collection;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Names one history of a cluster's metadata. A recovery after the loss of a majority keeps the cluster id, which clients and
 * stores know, but begins a new history. Nodes greet each other with this name, and the id of the Raft group is derived from it. So
 * nodes from before a recovery are strangers to those after it.
 *
 * <p>Its text is the cluster id until the first recovery, and then such as {@code ID#1#2,5}.
 *
 * @param recoveries how often the cluster was recovered
 * @param survivors the node ids of the last recovery, with commas. They tell two recoveries of the same cluster apart
 */
public record Lineage(String clusterId, int recoveries, String survivors) {

    private static final Pattern RECOVERED = Pattern.compile("(.+)#(\\d{1,9})#([\\d,]+)");

    public static Lineage parse(String text) {
        Matcher recovered = RECOVERED.matcher(text);
        return recovered.matches()
                ? new Lineage(recovered.group(1), Integer.parseInt(recovered.group(2)), recovered.group(3))
                : new Lineage(text, 0, "");
    }

    /** Returns the history that a recovery with these nodes begins. */
    public Lineage next(Collection<Integer> nodes) {
        return new Lineage(
                clusterId, recoveries + 1, nodes.stream().map(String::valueOf).collect(Collectors.joining(",")));
    }

    /** Returns true if this is the same cluster as {@code other}, after a later recovery. */
    public boolean supersedes(Lineage other) {
        return clusterId.equals(other.clusterId) && recoveries > other.recoveries;
    }

    @Override
    public String toString() {
        return recoveries == 0 ? clusterId : clusterId + "#" + recoveries + "#" + survivors;
    }
}
