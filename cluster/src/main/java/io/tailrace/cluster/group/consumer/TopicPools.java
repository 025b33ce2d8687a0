// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;

/** Groups topics into pools with equal subscribers, within which members can exchange any partitions. */
public final class TopicPools {

    /** Some topics, and all members that subscribe to them. */
    public record Pool<M>(List<M> members, List<Uuid> topics) {}

    private TopicPools() {}

    /** Returns the pools in a deterministic order. Topics without subscribers are left out. */
    public static <M> List<Pool<M>> of(List<M> members, Function<M, Set<Uuid>> subscribed, Collection<Uuid> topics) {
        Map<Uuid, List<Integer>> subscribers = new LinkedHashMap<>();
        topics.forEach(topic -> subscribers.put(topic, new ArrayList<>()));
        for (int i = 0; i < members.size(); i++) {
            for (Uuid topic : subscribed.apply(members.get(i))) {
                List<Integer> those = subscribers.get(topic);
                if (those != null) {
                    those.add(i);
                }
            }
        }
        Map<List<Integer>, Pool<M>> pools = new LinkedHashMap<>();
        subscribers.forEach((topic, those) -> pools.computeIfAbsent(
                        those,
                        first -> new Pool<>(those.stream().map(members::get).toList(), new ArrayList<>()))
                .topics()
                .add(topic));
        pools.remove(List.of());
        return List.copyOf(pools.values());
    }
}
