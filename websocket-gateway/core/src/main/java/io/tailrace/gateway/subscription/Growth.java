// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.subscription;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Context;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.Uuid;

/**
 * Tells subscriptions when partitions are added to their topic. Several metadata changes in quick
 * succession cause only one check. Belongs to one event loop.
 */
public final class Growth {

    private final MetadataView metadata;
    private final Map<Uuid, Set<SubscriptionHost>> followers = new HashMap<>();

    public Growth(Context context, MetadataView metadata) {
        this.metadata = metadata;
        AtomicBoolean scheduled = new AtomicBoolean();
        metadata.onChange(image -> {
            if (scheduled.compareAndSet(false, true)) {
                context.runOnContext(now -> {
                    scheduled.set(false);
                    look();
                });
            }
        });
    }

    void add(Uuid topicId, SubscriptionHost follower) {
        followers.computeIfAbsent(topicId, id -> new HashSet<>()).add(follower);
    }

    void remove(Uuid topicId, SubscriptionHost follower) {
        Set<SubscriptionHost> left = followers.get(topicId);
        if (left != null && left.remove(follower) && left.isEmpty()) {
            followers.remove(topicId);
        }
    }

    private void look() {
        ClusterImage image = metadata.image();
        // Iterates over copies, as a notified subscription may end and remove itself.
        for (Uuid topicId : List.copyOf(followers.keySet())) {
            image.topic(topicId).ifPresent(topic -> List.copyOf(followers.getOrDefault(topicId, Set.of()))
                    .forEach(follower -> follower.grow(topic.partitions().size())));
        }
    }
}
