// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.group.KafkaRequest.Client;
import io.tailrace.cluster.group.ModernGroup;
import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.Collections;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a member of a share group. Immutable.
 *
 * @param assigned the partitions that the member reads
 */
record ShareMember(
        String memberId,
        @Nullable String rackId,
        String clientId,
        String clientHost,
        NavigableSet<String> topicNames,
        int memberEpoch,
        int previousEpoch,
        NavigableSet<PartitionId> assigned)
        implements ModernGroup.Member {

    ShareMember {
        topicNames = Collections.unmodifiableNavigableSet(new TreeSet<>(topicNames));
        assigned = Collections.unmodifiableNavigableSet(new TreeSet<>(assigned));
    }

    static ShareMember unknown(String memberId) {
        return new ShareMember(
                memberId, null, "", "", Collections.emptyNavigableSet(), 0, 0, Collections.emptyNavigableSet());
    }

    /** Returns this member with the changes of a heartbeat. */
    ShareMember updated(ShareGroupHeartbeatRequestData beat, Client client) {
        return new ShareMember(
                memberId,
                beat.rackId() == null ? rackId : beat.rackId(),
                client.id(),
                client.host(),
                beat.subscribedTopicNames() == null ? topicNames : new TreeSet<>(beat.subscribedTopicNames()),
                memberEpoch,
                previousEpoch,
                assigned);
    }

    /** Returns the member with an assignment from the log. */
    ShareMember withAssignment(int nextEpoch, int former, NavigableSet<PartitionId> partitions) {
        return new ShareMember(memberId, rackId, clientId, clientHost, topicNames, nextEpoch, former, partitions);
    }

    /** Returns the member with a subscription from the log. */
    ShareMember subscribed(ShareMember stored) {
        return new ShareMember(
                memberId,
                stored.rackId,
                stored.clientId,
                stored.clientHost,
                stored.topicNames,
                memberEpoch,
                previousEpoch,
                assigned);
    }
}
