// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import java.util.List;
import java.util.Set;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Admin requests that apply to groups of every kind. */
public sealed interface AdminRequest extends GroupRequest {

    /**
     * Lists the groups that this {@code __consumer_offsets} partition stores. Answered with {@link Listed}.
     *
     * @param states the group states to list, in lower case; empty for all
     * @param types the group types to list, in lower case; empty for all
     */
    record ListGroups(Set<String> states, Set<String> types) implements AdminRequest {
        @Override
        public String groupId() {
            return "";
        }
    }

    /** The groups, in no particular order. */
    record Listed(List<Listing> groups) implements GroupAnswer {}

    record Listing(String groupId, String protocolType, String state, String type) {}

    /**
     * Lists the committed offsets of all groups that this {@code __consumer_offsets} partition stores. Answered with
     * {@link Positions}.
     */
    record ListPositions() implements AdminRequest {
        @Override
        public String groupId() {
            return "";
        }
    }

    record Positions(List<Position> positions) implements GroupAnswer {}

    /** The committed offset of a group in one partition. */
    record Position(String groupId, TopicPartition partition, long offset) {}

    /** Describes a group of this type. Answered with a {@link KafkaResponse}: the {@code DescribedGroup} of the type's own response. */
    record Describe(GroupType type, String groupId) implements AdminRequest {}

    /**
     * Imports the members of a group from another cluster into a new or empty classic group, when clients are switched
     * over to this cluster. Answered with {@link Done}.
     */
    record TakeOver(String groupId, DescribedGroup original) implements AdminRequest {
        @Override
        public boolean joins() {
            return true;
        }
    }

    /** Deletes a group and its offsets. Answered with {@link Done}. */
    record Delete(String groupId) implements AdminRequest {}

    /**
     * @param message the error message, or null
     */
    record Done(Errors error, @Nullable String message) implements GroupAnswer {}
}
