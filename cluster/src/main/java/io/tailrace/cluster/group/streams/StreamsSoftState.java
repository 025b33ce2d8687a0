// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopologyDescription;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.EndpointToPartitions;
import org.jspecify.annotations.Nullable;

/** What is kept of a group beside the log: worked out again when it is needed, and forgotten with the coordinator. */
final class StreamsSoftState {

    /**
     * The endpoints for interactive queries. The epoch is a hash of the content, so every coordinator returns the same
     * one.
     */
    record Endpoints(int epoch, List<EndpointToPartitions> all) {}

    private static final long DESCRIPTION_INTERVAL_MS = 30_000;

    private @Nullable Object planTopics;
    private @Nullable Planned planned;
    private @Nullable Endpoints endpoints;
    private @Nullable TopologyDescription description;
    private boolean isDescribed;
    private long descriptionAskedMs;
    private long firstAssignmentMs;
    private @Nullable String shutdownBy;
    private final Map<String, TaskOffsets> offsets = new HashMap<>();

    /** What the group's topology comes to, with a number that changes when its topics do. */
    record Planned(TopicPlan plan, long topicsHash) {}

    /** What was made of these topics; null if nothing was yet. */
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

    /** @param reported null if it is too long, so that no other member is asked for it */
    void noteDescription(@Nullable TopologyDescription reported) {
        description = reported;
        isDescribed = true;
    }

    /** Whether to ask a member that is heard now for the description: one after the other, until there is one. */
    boolean asksForDescription(long nowMs) {
        if (isDescribed || Math.abs(nowMs - descriptionAskedMs) < DESCRIPTION_INTERVAL_MS) {
            return false;
        }
        descriptionAskedMs = nowMs;
        return true;
    }

    /** By member id, of members that have reported any. */
    Map<String, TaskOffsets> offsets() {
        return Collections.unmodifiableMap(offsets);
    }

    /** A member reports one or both halves; what it leaves out is as it was. */
    void noteOffsets(String memberId, TaskOffsets reported) {
        offsets.put(memberId, reported.after(offsets.get(memberId)));
    }

    void forgetMember(String memberId) {
        offsets.remove(memberId);
    }

    /** Before this moment the group waits for more members. */
    long firstAssignmentMs() {
        return firstAssignmentMs;
    }

    /** The first member has come. */
    void begin(long assignmentMs) {
        firstAssignmentMs = assignmentMs;
        shutdownBy = null;
    }

    /** The member that wants all members to end; null if none does. */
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

    /** The group has another topology. */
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
