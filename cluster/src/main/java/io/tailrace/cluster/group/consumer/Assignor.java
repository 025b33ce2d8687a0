// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Assigns each partition of a subscribed topic to exactly one of its subscribers. Equal input gives equal output. */
interface Assignor {

    /** Returns the name by which members select this assignor. */
    String name();

    /**
     * Makes an assignment.
     *
     * @param members sorted by member id, each once
     * @param partitionCounts of all topics that a member may name
     * @return by member id, one entry for each member
     */
    Map<String, NavigableSet<PartitionId>> assign(List<Candidate> members, NavigableMap<Uuid, Integer> partitionCounts);

    /**
     * Like {@link #assign(List, NavigableMap)}, but exchanges partitions so that members read in their own racks. That
     * takes precedence over stickiness, but never over balance.
     *
     * @param racks the racks in which a partition can be read
     */
    default Map<String, NavigableSet<PartitionId>> assign(
            List<Candidate> members,
            NavigableMap<Uuid, Integer> partitionCounts,
            Function<PartitionId, Set<String>> racks) {
        Map<String, NavigableSet<PartitionId>> assignment = assign(members, partitionCounts);
        if (members.stream().anyMatch(member -> !member.rack().isEmpty())) {
            localize(members, partitionCounts, racks, assignment);
        }
        return assignment;
    }

    /** Changes an assignment that ignores racks. */
    void localize(
            List<Candidate> members,
            NavigableMap<Uuid, Integer> partitionCounts,
            Function<PartitionId, Set<String>> racks,
            Map<String, NavigableSet<PartitionId>> assignment);

    /**
     * The assignor's view of a member.
     *
     * @param topics the existing topics that it subscribes to
     * @param current its previous target assignment
     * @param nextReportMs the expected time of its next heartbeat, or {@link Long#MAX_VALUE}; an earlier member learns
     *     of a change sooner
     * @param rack empty if it is unknown, or if racks are ignored
     */
    record Candidate(
            String memberId,
            @Nullable String instanceId,
            NavigableSet<Uuid> topics,
            NavigableSet<PartitionId> current,
            long nextReportMs,
            String rack) {

        Candidate(
                String memberId,
                @Nullable String instanceId,
                NavigableSet<Uuid> topics,
                NavigableSet<PartitionId> current,
                long nextReportMs) {
            this(memberId, instanceId, topics, current, nextReportMs, "");
        }
    }
}
