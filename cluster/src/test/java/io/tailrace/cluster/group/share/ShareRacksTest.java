// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** In a layout such as "abc", the Nth member, or the leader of the Nth partition, is in the rack of the Nth letter. */
class ShareRacksTest {

    private static final Uuid TOPIC = new Uuid(1, 1);

    @Test
    void evenlySpreadMembersReadOnlyInTheirRack() {
        for (int members = 1; members <= 5; members++) {
            for (int partitions = 1; partitions <= 5; partitions++) {
                String readers = "cab".repeat(members);
                String leaders = "abc".repeat(partitions);
                List<NavigableSet<PartitionId>> assignment = assign(readers, leaders);
                for (int i = 0; i < readers.length(); i++) {
                    char rack = readers.charAt(i);
                    assertThat(assignment.get(i)).isNotEmpty().allMatch(it -> leaders.charAt(it.partition()) == rack);
                }
                assertThat(assignment.stream().flatMap(Set::stream).distinct()).hasSize(leaders.length());
            }
        }
    }

    @Test
    void aSecondReaderComesFromTheSameRack() {
        assertThat(assign("aab", "aab")).extracting(Set::size).containsExactly(2, 2, 1);
    }

    @Test
    void balanceComesBeforeRacks() {
        assertThat(assign("abc", "aaaaaa")).extracting(Set::size).containsExactly(2, 2, 2);
        List<NavigableSet<PartitionId>> crowded = assign("aaaaaaabc", "abc");
        for (int number = 0; number < 3; number++) {
            PartitionId partition = new PartitionId(TOPIC, number);
            assertThat(crowded).filteredOn(it -> it.contains(partition)).hasSize(3);
        }
    }

    private static List<NavigableSet<PartitionId>> assign(String members, String leaders) {
        Map<String, NavigableSet<PartitionId>> assignment = ShareAssignor.assign(
                IntStream.range(0, members.length())
                        .mapToObj(i -> new ShareAssignor.Candidate(
                                "m%02d".formatted(i),
                                new TreeSet<>(Set.of(TOPIC)),
                                new TreeSet<>(),
                                members.substring(i, i + 1)))
                        .toList(),
                IntStream.range(0, leaders.length())
                        .mapToObj(i -> new PartitionId(TOPIC, i))
                        .toList(),
                it -> Set.of(leaders.substring(it.partition(), it.partition() + 1)));
        return List.copyOf(assignment.values());
    }
}
