// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.Collection;
import java.util.Collections;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/**
 * The partitions for which a share group has state at the share coordinator. Immutable.
 *
 * @param preparing the partitions whose initialization was requested, but is not confirmed yet
 * @param prepared the initialized partitions; only these are assigned to members
 */
record SharedTopics(NavigableSet<PartitionId> preparing, NavigableSet<PartitionId> prepared) {

    static final SharedTopics NONE = new SharedTopics(Collections.emptyNavigableSet(), Collections.emptyNavigableSet());

    SharedTopics {
        preparing = Collections.unmodifiableNavigableSet(new TreeSet<>(preparing));
        prepared = Collections.unmodifiableNavigableSet(new TreeSet<>(prepared));
    }

    boolean knows(Uuid topicId) {
        return prepared.stream().anyMatch(partition -> partition.topicId().equals(topicId));
    }

    SharedTopics preparing(Collection<PartitionId> partitions) {
        NavigableSet<PartitionId> next = new TreeSet<>(preparing);
        next.addAll(partitions);
        next.removeAll(prepared);
        return new SharedTopics(next, prepared);
    }

    SharedTopics prepared(Collection<PartitionId> partitions) {
        NavigableSet<PartitionId> ready = new TreeSet<>(prepared);
        ready.addAll(partitions);
        NavigableSet<PartitionId> rest = new TreeSet<>(preparing);
        rest.removeAll(ready);
        return new SharedTopics(rest, ready);
    }

    SharedTopics without(Set<Uuid> topics) {
        NavigableSet<PartitionId> ready = new TreeSet<>(prepared);
        ready.removeIf(partition -> topics.contains(partition.topicId()));
        NavigableSet<PartitionId> rest = new TreeSet<>(preparing);
        rest.removeIf(partition -> topics.contains(partition.topicId()));
        return new SharedTopics(rest, ready);
    }
}
