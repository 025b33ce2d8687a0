// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescription;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.EndpointToPartitions;
import org.jspecify.annotations.Nullable;

/** The state of a group that is not in the log. It is lost when the coordinator moves, and rebuilt on demand. */
final class StreamsSoftState {

    /**
     * The application's endpoints for interactive queries, with the partitions that each hosts. The epoch is a hash of
     * that content, so it stays the same when the coordinator changes.
     */
    record Endpoints(int epoch, List<EndpointToPartitions> all) {}

    private static final long DESCRIPTION_INTERVAL_MS = 30_000;

    private @Nullable Object planTopics;
    private @Nullable Planned planned;
    private @Nullable Endpoints endpoints;
    private @Nullable TopologyDescription description;
    private boolean isDescribed;
    private long descriptionAskedMs;
    private OptionalLong firstAssignmentMs = OptionalLong.empty();
    private @Nullable String shutdownBy;
    private final Map<String, TaskOffsets> offsets = new HashMap<>();

    /** The resolved topology, with a hash that changes when its topics change. */
    record Planned(TopicPlan plan, long topicsHash) {}

    /**
     * Returns the cached result of resolving the topology against the cluster's topics, or null if the topics have
     * changed since.
     */
    @Nullable
    Planned plannedFor(Object topics) {
        return planTopics == topics ? planned : null;
    }

    void notePlan(Object topics, Planned made) {
        planTopics = topics;
        planned = made;
    }

    @Nullable
    Endpoints endpoints() {
        return endpoints;
    }

    void noteEndpoints(Endpoints made) {
        endpoints = made;
    }

    @Nullable
    TopologyDescription description() {
        return description;
    }

    /**
     * Stores the topology description that a member has sent.
     *
     * @param reported null if it was too long; no other member is asked for it then
     */
    void noteDescription(@Nullable TopologyDescription reported) {
        description = reported;
        isDescribed = true;
    }

    /**
     * Returns true if this heartbeat's response should request the topology description. Asks one member per interval
     * until a description arrives.
     */
    boolean shouldRequestDescription(long nowMs) {
        if (isDescribed || Math.abs(nowMs - descriptionAskedMs) < DESCRIPTION_INTERVAL_MS) {
            return false;
        }
        descriptionAskedMs = nowMs;
        return true;
    }

    /** Returns, by member id, the changelog offsets that each member has reported for its tasks. */
    Map<String, TaskOffsets> offsets() {
        return Collections.unmodifiableMap(offsets);
    }

    /**
     * Stores the changelog offsets that a member reports. They are merged with its previous report, because a member
     * may send only positions or only end offsets.
     */
    void noteOffsets(String memberId, TaskOffsets reported) {
        offsets.put(memberId, reported.after(offsets.get(memberId)));
    }

    void forgetMember(String memberId) {
        offsets.remove(memberId);
    }

    /** Returns the end of the initial rebalance delay on the steady clock; empty after the first assignment. */
    OptionalLong firstAssignmentMs() {
        return firstAssignmentMs;
    }

    void onAssigned() {
        firstAssignmentMs = OptionalLong.empty();
    }

    /** Called when the first member joins an empty group. */
    void begin(long assignmentMs) {
        firstAssignmentMs = OptionalLong.of(assignmentMs);
        shutdownBy = null;
    }

    /** Returns the member that requested the application's shutdown, or null. */
    @Nullable
    String shutdownBy() {
        return shutdownBy;
    }

    void noteShutdown(String memberId) {
        shutdownBy = memberId;
    }

    void forgetEndpoints() {
        endpoints = null;
    }

    /** Drops everything that depends on the topology, after it has changed. */
    void forgetTopology() {
        forget();
        description = null;
        isDescribed = false;
        descriptionAskedMs = 0;
    }

    void forget() {
        planTopics = null;
        planned = null;
        endpoints = null;
    }
}
