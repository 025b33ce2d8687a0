// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.fetch;

import org.apache.kafka.common.Uuid;

/**
 * A partition in a fetch request: by topic id from version 13 on, and by topic name before.
 *
 * @param topicId zero if the request uses names
 * @param topic empty if the request uses ids
 */
public record FetchTarget(Uuid topicId, String topic, int partition) {

    /** Returns true if both targets have the same topic, and so share a topic entry in the response. */
    public boolean isSameTopic(FetchTarget other) {
        return topicId.equals(other.topicId) && topic.equals(other.topic);
    }

    /** A record's generated methods are slow until they are optimized, and each fetch calls these for its partitions. */
    @Override
    public int hashCode() {
        return (topicId.hashCode() * 31 + topic.hashCode()) * 31 + partition;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof FetchTarget target && partition == target.partition && isSameTopic(target);
    }
}
