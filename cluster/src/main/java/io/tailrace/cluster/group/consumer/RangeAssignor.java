// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.group.consumer.RackMatching.Taker;
import io.tailrace.cluster.group.consumer.TopicPools.Pool;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * Gives each member a contiguous range of each topic's partitions. Topics with the same subscribers and partition count
 * are split in the same way, so that a member can join copartitioned topics.
 *
 * <p>Members are ordered by instance id, or by member id if they have none, so that static members keep their ranges
 * when they return.
 *
 * <p>With racks, a member's partitions need not be contiguous. Copartitioned topics are still split in the same way.
 */
final class RangeAssignor implements Assignor {

    private static final Comparator<Candidate> ORDER = Comparator.<Candidate, String>comparing(
                    member -> member.instanceId() == null ? member.memberId() : member.instanceId())
            .thenComparing(Candidate::memberId);

    @Override
    public String name() {
        return "range";
    }

    @Override
    public Map<String, NavigableSet<PartitionId>> assign(
            List<Candidate> members, NavigableMap<Uuid, Integer> partitionCounts) {
        Map<String, NavigableSet<PartitionId>> assignment = new TreeMap<>();
        members.forEach(member -> assignment.put(member.memberId(), new TreeSet<>()));
        List<Candidate> ordered = members.stream().sorted(ORDER).toList();
        partitionCounts.forEach((topic, count) -> {
            List<Candidate> subscribers = ordered.stream()
                    .filter(member -> member.topics().contains(topic))
                    .toList();
            for (int i = 0; i < subscribers.size(); i++) {
                NavigableSet<PartitionId> range = new TreeSet<>();
                // With n subscribers, the first (count mod n) of them get one more partition.
                int from = start(i, count, subscribers.size());
                int to = start(i + 1, count, subscribers.size());
                for (int partition = from; partition < to; partition++) {
                    range.add(new PartitionId(topic, partition));
                }
                assignment
                        .computeIfAbsent(subscribers.get(i).memberId(), member -> new TreeSet<>())
                        .addAll(range);
            }
        });
        return assignment;
    }

    @Override
    public void localize(
            List<Candidate> members,
            NavigableMap<Uuid, Integer> counts,
            Function<PartitionId, Set<String>> racks,
            Map<String, NavigableSet<PartitionId>> assignment) {
        assignment.values().forEach(Set::clear);
        List<Candidate> ordered = members.stream().sorted(ORDER).toList();
        for (Pool<Candidate> pool : TopicPools.of(ordered, Candidate::topics, counts.keySet())) {
            Map<Integer, List<Uuid>> byCount =
                    pool.topics().stream().collect(Collectors.groupingBy(topic -> counts.getOrDefault(topic, 0)));
            byCount.forEach((count, topics) -> {
                List<Taker<Integer>> takers = pool.members().stream()
                        .map(member -> new Taker<>(
                                member.rack(), count / pool.members().size(), numbers(member, topics.getFirst())))
                        .toList();
                RackMatching.divide(
                        takers, IntStream.range(0, count).boxed().toList(), number -> commonest(topics, number, racks));
                for (int i = 0; i < takers.size(); i++) {
                    Set<PartitionId> mine =
                            assignment.computeIfAbsent(pool.members().get(i).memberId(), id -> new TreeSet<>());
                    takers.get(i)
                            .items()
                            .forEach(number -> topics.forEach(topic -> mine.add(new PartitionId(topic, number))));
                }
            });
        }
    }

    private static List<Integer> numbers(Candidate member, Uuid topic) {
        return member.current().subSet(new PartitionId(topic, 0), new PartitionId(topic, Integer.MAX_VALUE)).stream()
                .map(PartitionId::partition)
                .toList();
    }

    /** Returns the racks that have the most of the partitions with this number. */
    private static Set<String> commonest(List<Uuid> topics, int number, Function<PartitionId, Set<String>> racks) {
        Map<String, Integer> counts = new TreeMap<>();
        topics.forEach(topic ->
                racks.apply(new PartitionId(topic, number)).forEach(rack -> counts.merge(rack, 1, Integer::sum)));
        int max = counts.values().stream().max(Integer::compare).orElse(0);
        counts.values().removeIf(count -> count < max);
        return counts.keySet();
    }

    private static int start(int index, int count, int members) {
        return index * (count / members) + Math.min(index, count % members);
    }
}
