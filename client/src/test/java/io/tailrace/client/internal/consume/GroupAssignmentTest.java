// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GroupAssignmentTest {

    private static final Map<String, Integer> PARTITIONS = Map.of("orders", 5, "bills", 2);

    private static JoinGroupResponseMember member(String id, Set<TopicPartition> owned, String... topics) {
        return new JoinGroupResponseMember()
                .setMemberId(id)
                .setMetadata(GroupAssignment.subscription(List.of(topics), owned, 3, null));
    }

    private static Map<String, Set<TopicPartition>> share(String assignor, List<JoinGroupResponseMember> members) {
        Map<String, Set<TopicPartition>> shares = new TreeMap<>();
        GroupAssignment.share(assignor, members, PARTITIONS)
                .forEach(share -> shares.put(share.memberId(), GroupAssignment.partitions(share.assignment())));
        return shares;
    }

    @ParameterizedTest
    @ValueSource(strings = {"range", "cooperative-sticky"})
    void everyPartitionGoesToOneMemberThatWantsIt(String assignor) {
        List<JoinGroupResponseMember> members = List.of(
                member("a", Set.of(), "orders"),
                member("b", Set.of(), "orders", "bills"),
                member("c", Set.of(), "orders", "unknown"));
        Map<String, Set<TopicPartition>> shares = share(assignor, members);
        List<TopicPartition> all = new ArrayList<>();
        shares.values().forEach(all::addAll);
        assertThat(all).hasSize(7).doesNotHaveDuplicates();
        assertThat(shares.get("b")).contains(new TopicPartition("bills", 0), new TopicPartition("bills", 1));
        assertThat(GroupAssignment.topics(members)).containsExactlyInAnyOrder("orders", "bills", "unknown");
    }

    @Test
    void anOwnedPartitionStaysOrIsGivenBackFirst() {
        Set<TopicPartition> all = new HashSet<>();
        for (int partition = 0; partition < 5; partition++) {
            all.add(new TopicPartition("orders", partition));
        }
        Map<String, Set<TopicPartition>> shares =
                share("cooperative-sticky", List.of(member("a", all, "orders"), member("b", Set.of(), "orders")));
        assertThat(all).containsAll(shares.get("a"));
        assertThat(shares.get("a").size()).isBetween(2, 3);
        assertThat(shares.get("b")).isEmpty();
    }

    @Test
    void aMemberThatGetsNothingMayHearNothing() {
        assertThat(GroupAssignment.partitions(new byte[0])).isEmpty();
    }
}
