// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import org.apache.kafka.common.GroupType;

/**
 * A request to the coordinator of a group. {@link KafkaRequest} has the requests of Kafka's protocol in Kafka's own messages. {@link
 * OffsetRequest} and {@link AdminRequest} are for groups of every kind. Immutable; the sender does not change byte arrays afterwards.
 */
public interface GroupRequest {

    /** The group asked about; empty for a request that is about the whole partition. */
    String groupId();

    /** Whether this request replaces an empty group of this other type that has its id; the offsets stay. */
    default boolean refounds(GroupType other) {
        return false;
    }

    /** Returns true if this request adds a member to its group, and creates the group if there is none. */
    default boolean joins() {
        return false;
    }
}
