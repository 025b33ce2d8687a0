// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.health;

import java.util.List;

/**
 * One node's own problems, and its view of the cluster.
 *
 * @param version the version of its metadata
 * @param ageMs 0 if its metadata is current, or else the time since it last knew that
 * @param nodes the nodes that should run
 * @param fenced those of them that the controller has fenced
 * @param syncMs the typical duration of a sync on its disks, or 0 if it does not measure that
 */
public record NodeReport(
        int nodeId,
        long version,
        long ageMs,
        int controllerId,
        List<Integer> voters,
        List<Integer> nodes,
        List<Integer> fenced,
        long syncMs,
        List<Problem> problems) {

    public boolean isCurrent() {
        return ageMs == 0;
    }

    /** Returns this report with texts on one line each. See {@link Problem#withoutSettings} for a reader that may not read settings. */
    public NodeReport forReader(boolean readsSettings) {
        return new NodeReport(
                nodeId,
                version,
                ageMs,
                controllerId,
                voters,
                nodes,
                fenced,
                syncMs,
                problems.stream()
                        .map(it -> readsSettings
                                ? it.plain()
                                : it.withoutSettings().plain())
                        .toList());
    }
}
