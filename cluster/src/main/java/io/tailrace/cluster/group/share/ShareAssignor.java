// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/** Assigns the partitions of a share group. Several members may read the same one. Equal input gives equal output. */
final class ShareAssignor {

    static final String NAME = "simple";

    private static final int MIN_READERS = 2;

    /**
     * @param topics the existing topics that the member subscribes to
     */
    record Candidate(String memberId, NavigableSet<Uuid> topics, NavigableSet<PartitionId> current) {}

    /** A member and its new assignment. */
    private record Reader(Candidate member, NavigableSet<PartitionId> partitions) {
        boolean wants(PartitionId partition) {
            return member.topics().contains(partition.topicId());
        }
    }

    private ShareAssignor() {}

    /** @return by member id, one entry for each member */
    static Map<String, NavigableSet<PartitionId>> assign(List<Candidate> members, Collection<PartitionId> partitions) {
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
