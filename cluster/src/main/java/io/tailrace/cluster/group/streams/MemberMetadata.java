// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.jspecify.annotations.Nullable;

/**
 * The identity and the settings of a member. Immutable.
 *
 * @param instanceId of a static member, else null
 * @param rebalanceTimeoutMs how long it may take to revoke tasks; -1 if that is not known
 * @param topologyEpoch of the topology that it runs
 * @param processId the same for all members of one process, which share their state on disk
 * @param endpoint where the process answers queries of its state; null if it does not
 * @param tags that the user gave the process
 */
record MemberMetadata(
        @Nullable String instanceId,
        @Nullable String rackId,
        String clientId,
        String clientHost,
        int rebalanceTimeoutMs,
        int topologyEpoch,
        String processId,
        @Nullable Endpoint endpoint,
        SortedMap<String, String> tags) {

    /** The metadata of a new member before its first heartbeat is applied. */
    static final MemberMetadata NONE =
            new MemberMetadata(null, null, "", "", -1, -1, "", null, Collections.emptySortedMap());

    MemberMetadata {
        tags = Collections.unmodifiableSortedMap(new TreeMap<>(tags));
    }

    record Endpoint(String host, int port) {}

    /** Returns this metadata with the changes of a heartbeat; the same object if there are none. */
    MemberMetadata updated(Heartbeat beat) {
        StreamsGroupHeartbeatRequestData request = beat.request();
        SortedMap<String, String> nextTags = tags;
        if (request.clientTags() != null) {
            nextTags = new TreeMap<>();
            for (StreamsGroupHeartbeatRequestData.KeyValue tag : request.clientTags()) {
                nextTags.put(tag.key(), tag.value());
            }
        }
        MemberMetadata next = new MemberMetadata(
                orElse(request.instanceId(), instanceId),
                orElse(request.rackId(), rackId),
                beat.client().id(),
                beat.client().host(),
                request.rebalanceTimeoutMs() == -1 ? rebalanceTimeoutMs : request.rebalanceTimeoutMs(),
                request.topology() == null ? topologyEpoch : request.topology().epoch(),
                request.processId() == null ? processId : request.processId(),
                request.userEndpoint() == null
                        ? endpoint
                        : new Endpoint(
                                request.userEndpoint().host(),
                                request.userEndpoint().port()),
                nextTags);
        return next.equals(this) ? this : next;
    }

    private static @Nullable String orElse(@Nullable String reported, @Nullable String known) {
        return reported == null ? known : reported;
    }
}
