// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.group.consumer.PartitionId;
import io.tailrace.cluster.group.consumer.RackMatching;
import io.tailrace.cluster.group.consumer.RackMatching.Taker;
import io.tailrace.cluster.group.consumer.TopicPools;
import io.tailrace.cluster.group.consumer.TopicPools.Pool;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/** Assigns the partitions of a share group. Several members may read the same one. Equal input gives equal output. */
final class ShareAssignor {

    static final String NAME = "simple";

    private static final int MIN_READERS = 2;

    /**
     * @param topics the existing topics that the member subscribes to
     * @param rack empty if it is unknown, or if racks are ignored
     */
    record Candidate(String memberId, NavigableSet<Uuid> topics, NavigableSet<PartitionId> current, String rack) {}

    /** A member and its new assignment. */
    private record Reader(Candidate member, NavigableSet<PartitionId> partitions) {
        boolean wants(PartitionId partition) {
            return member.topics().contains(partition.topicId());
        }
    }

    private ShareAssignor() {}

    /** @return by member id, one entry for each member */
    static Map<String, NavigableSet<PartitionId>> assign(
            List<Candidate> members, Collection<PartitionId> partitions, Function<PartitionId, Set<String>> racks) {
        if (members.stream().allMatch(member -> member.rack().isEmpty())
                || partitions.stream()
                        .allMatch(partition -> racks.apply(partition).isEmpty())) {
            return assign(members, partitions);
        }
        Map<String, NavigableSet<PartitionId>> assignment = new TreeMap<>();
        members.forEach(member -> assignment.put(member.memberId(), new TreeSet<>()));
        Map<Uuid, List<PartitionId>> byTopic = new TreeSet<>(partitions)
                .stream().collect(Collectors.groupingBy(PartitionId::topicId, TreeMap::new, Collectors.toList()));
        for (Pool<Candidate> pool : TopicPools.of(members, Candidate::topics, byTopic.keySet())) {
            List<PartitionId> pooled = pool.topics().stream()
                    .flatMap(topic -> byTopic.getOrDefault(topic, List.of()).stream())
                    .toList();
            BiConsumer<String, PartitionId> reads = (member, partition) ->
                    assignment.computeIfAbsent(member, id -> new TreeSet<>()).add(partition);
            if (pooled.size() < pool.members().size()) {
                divideMembers(pool.members(), pooled, racks, reads);
            } else {
                dividePartitions(pool.members(), pooled, racks, reads);
            }
        }
        return assignment;
    }

    /** Gives each partition an equal share of the members, from its own rack as far as possible. */
    private static void divideMembers(
            List<Candidate> members,
            List<PartitionId> partitions,
            Function<PartitionId, Set<String>> racks,
            BiConsumer<String, PartitionId> reads) {
        Map<String, Set<String>> memberRacks = new TreeMap<>();
        Map<PartitionId, List<String>> before = new HashMap<>();
        for (Candidate member : members) {
            memberRacks.put(member.memberId(), Set.of(member.rack()));
            member.current().forEach(partition -> before.computeIfAbsent(partition, first -> new ArrayList<>())
                    .add(member.memberId()));
        }
        List<Taker<String>> takers = partitions.stream()
                .map(partition -> new Taker<>(
                        racks.apply(partition).stream().findFirst().orElse(""),
                        members.size() / partitions.size(),
                        before.getOrDefault(partition, List.of())))
                .toList();
        RackMatching.divide(takers, memberRacks.keySet(), member -> memberRacks.getOrDefault(member, Set.of()));
        for (int i = 0; i < takers.size(); i++) {
            for (String member : takers.get(i).items()) {
                reads.accept(member, partitions.get(i));
            }
        }
    }

    /**
     * Gives each member an equal share of the partitions. The next member of the same rack, if there is one, reads
     * them too.
     */
    private static void dividePartitions(
            List<Candidate> members,
            List<PartitionId> partitions,
            Function<PartitionId, Set<String>> racks,
            BiConsumer<String, PartitionId> reads) {
        Map<String, List<Integer>> byRack = new TreeMap<>();
        List<Taker<PartitionId>> takers = new ArrayList<>();
        for (Candidate member : members) {
            byRack.computeIfAbsent(member.rack(), first -> new ArrayList<>()).add(takers.size());
            takers.add(new Taker<>(member.rack(), partitions.size() / members.size(), member.current()));
        }
        RackMatching.divide(takers, partitions, racks);
        for (List<Integer> rack : byRack.values()) {
            for (int i = 0; i < rack.size(); i++) {
                for (PartitionId partition : takers.get(rack.get(i)).items()) {
                    reads.accept(members.get(rack.get(i)).memberId(), partition);
                    reads.accept(members.get(rack.get((i + 1) % rack.size())).memberId(), partition);
                }
            }
        }
    }

    private static Map<String, NavigableSet<PartitionId>> assign(
            List<Candidate> members, Collection<PartitionId> partitions) {
        List<Reader> readers = members.stream()
                .map(member -> new Reader(member, new TreeSet<>()))
                .toList();
        Map<PartitionId, Integer> counts = new TreeMap<>();
        for (PartitionId partition : new TreeSet<>(partitions)) {
            List<Reader> able = readers.stream()
                    .filter(reader -> reader.wants(partition))
                    .sorted(Comparator.<Reader>comparingInt(
                                    reader -> reader.partitions().size())
                            .thenComparing(reader -> !reader.member().current().contains(partition))
                            .thenComparing(reader -> reader.member().memberId()))
                    .toList();
            int wanted = Math.max(MIN_READERS, Math.ceilDiv(able.size(), partitions.size()));
            List<Reader> chosen = able.subList(0, Math.min(wanted, able.size()));
            chosen.forEach(reader -> reader.partitions().add(partition));
            counts.put(partition, chosen.size());
        }
        for (Reader reader : readers) {
            if (reader.partitions().isEmpty()) {
                counts.entrySet().stream()
                        .filter(partition -> reader.wants(partition.getKey()))
                        .min(Map.Entry.comparingByValue())
                        .ifPresent(partition -> {
                            reader.partitions().add(partition.getKey());
                            partition.setValue(partition.getValue() + 1);
                        });
            }
        }
        Map<String, NavigableSet<PartitionId>> assignment = new TreeMap<>();
        readers.forEach(reader -> assignment.put(reader.member().memberId(), reader.partitions()));
        return assignment;
    }
}
