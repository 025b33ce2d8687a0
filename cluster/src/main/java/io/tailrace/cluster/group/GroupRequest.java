// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import org.apache.kafka.common.GroupType;

/**
 * A request to the coordinator of a group. {@link KafkaRequest} has the requests of Kafka's protocol in Kafka's own messages. {@link
 * OffsetRequest} and {@link AdminRequest} are for groups of every kind. Immutable; the sender does not change byte arrays afterwards.
 */
public interface GroupRequest {

    /** Returns the group id, or an empty string if the request concerns the whole partition. */
    String groupId();

    /**
     * Returns true if this request replaces an empty group of the given type that has the same id. The offsets are
     * kept.
     */
    default boolean replacesEmptyGroup(GroupType other) {
        return false;
    }

    /** Returns true if this request adds a member to its group, and creates the group if there is none. */
    default boolean joins() {
        return false;
    }
}
