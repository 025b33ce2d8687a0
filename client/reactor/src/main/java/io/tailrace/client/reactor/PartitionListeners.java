// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.reactor;

import io.tailrace.client.Membership;
import io.tailrace.client.Steering;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;

/** The application's listeners for assigned and revoked partitions. Immutable. */
record PartitionListeners(
        List<Consumer<Collection<ReceiverPartition>>> assigned, List<Consumer<Collection<ReceiverPartition>>> revoked) {

    static final PartitionListeners NONE = new PartitionListeners(List.of(), List.of());

    PartitionListeners withAssigned(Consumer<Collection<ReceiverPartition>> one) {
        return new PartitionListeners(with(assigned, one), revoked);
    }

    PartitionListeners withRevoked(Consumer<Collection<ReceiverPartition>> one) {
        return new PartitionListeners(assigned, with(revoked, one));
    }

    private static <T> List<T> with(List<T> all, T one) {
        List<T> more = new ArrayList<>(all);
        more.add(one);
        return List.copyOf(more);
    }

    /** Attaches the listeners to one stream's membership. */
    Membership listen(Membership membership, Steering steering) {
        Set<TopicPartition> before = new HashSet<>();
        return membership.steeredBy(steering).onPartitions(now -> {
            callListener(revoked, before, now, steering);
            callListener(assigned, now, before, steering);
            before.clear();
            before.addAll(now);
        });
    }

    /** Calls the listeners with the partitions that only the first set has, if there are any. */
    private static void callListener(
            List<Consumer<Collection<ReceiverPartition>>> listeners,
            Set<TopicPartition> some,
            Set<TopicPartition> others,
            Steering steering) {
        List<ReceiverPartition> changed = some.stream()
                .filter(partition -> !others.contains(partition))
                .map(partition -> new ReceiverPartition(partition, steering))
                .toList();
        if (!changed.isEmpty()) {
            listeners.forEach(listener -> listener.accept(changed));
        }
    }
}
