// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.group.consumer.Assignor.Candidate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RackAssignmentTest {

    private static final Uuid ORDERS = new Uuid(1, 1);
    private static final Uuid BILLS = new Uuid(1, 2);
    private static final List<String> RACKS = List.of("a", "b", "c");
    private static final Function<PartitionId, Set<String>> ROUND_ROBIN = it -> Set.of(RACKS.get(it.partition() % 3));
    private static final Assignor UNIFORM = new UniformAssignor();
    private static final List<Assignor> BOTH = List.of(UNIFORM, new RangeAssignor());

    @Test
    void membersThatJoinOneByOneEndWithLocalPartitions() {
        for (Assignor assignor : BOTH) {
            List<Candidate> members = List.of();
            for (String rack : List.of("c", "c", "a", "b", "a", "b")) {
                members = new ArrayList<>(members);
                members.add(member(members.size(), rack, ORDERS));
                members = assign(assignor, members, counts(9, 0), ROUND_ROBIN);
            }
            assertThat(local(members, ROUND_ROBIN)).as(assignor.name()).isEqualTo(9);
        }
    }

    @Test
    void randomGroupsAreBalancedAsLocalAsPossibleAndStable() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            int count = 1 + random.nextInt(30);
            List<String> leaders = random.ints(count, 0, 3).mapToObj(RACKS::get).toList();
            Function<PartitionId, Set<String>> racks = it -> Set.of(leaders.get(it.partition()));
            Assignor assignor = BOTH.get(seed % 2);
            List<Candidate> members = new ArrayList<>();
            for (int step = 0; step < 12; step++) {
                members = new ArrayList<>(members);
                if (members.size() > 1 && random.nextInt(3) == 0) {
                    members.remove(random.nextInt(members.size()));
                } else {
                    members.add(member(step, List.of("a", "b", "c", "").get(random.nextInt(4)), ORDERS));
                }
                members = assign(assignor, members, counts(count, 0), racks);
                int share = count / members.size();
                assertThat(members)
                        .as("seed %d", seed)
                        .allMatch(it ->
                                it.current().size() == share || it.current().size() == share + 1);
                assertThat(members.stream().flatMap(it -> it.current().stream()))
                        .hasSize(count)
                        .doesNotHaveDuplicates();
                assertThat(local(members, racks)).as("seed %d", seed).isEqualTo(maxLocal(members, leaders));
                assertThat(assign(assignor, members, counts(count, 0), racks))
                        .as("seed %d", seed)
                        .isEqualTo(members);
            }
        }
    }

    /** A division without remote partitions exists here, because each partition is made for one member. */
    @Test
    void partitionsWithReplicasInSomeRacksAllBecomeLocal() {
        List<String> four = List.of("a", "b", "c", "d");
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            List<String> readers =
                    random.ints(2 + random.nextInt(6), 0, 4).mapToObj(four::get).toList();
            List<Set<String>> replicas = new ArrayList<>();
            for (int i = 1 + random.nextInt(30); i > 0; i--) {
                replicas.add(new TreeSet<>(List.of(readers.get(i % readers.size()), four.get(random.nextInt(4)))));
            }
            Collections.shuffle(replicas, random);
            Function<PartitionId, Set<String>> racks = it -> replicas.get(it.partition());
            List<Candidate> members = List.of();
            for (String rack : readers) {
                members = new ArrayList<>(members);
                members.add(member(members.size(), rack, ORDERS));
                members = assign(UNIFORM, members, counts(replicas.size(), 0), racks);
            }
            int share = replicas.size() / readers.size();
            assertThat(members).allSatisfy(it -> assertThat(it.current()).hasSizeBetween(share, share + 1));
            assertThat(members.stream().flatMap(it -> it.current().stream()))
                    .hasSize(replicas.size())
                    .doesNotHaveDuplicates();
            assertThat(local(members, racks)).as("seed %d", seed).isEqualTo(replicas.size());
            assertThat(assign(UNIFORM, members, counts(replicas.size(), 0), racks))
                    .as("seed %d", seed)
                    .isEqualTo(members);
        }
    }

    /** Each rack fills the shares of its members. The greater shares go to racks that have partitions left. */
    private static long maxLocal(List<Candidate> members, List<String> leaders) {
        long withinShares = 0;
        long extras = 0;
        for (String rack : RACKS) {
            long readers = members.stream().filter(it -> it.rack().equals(rack)).count();
            long led = leaders.stream().filter(rack::equals).count();
            long kept = Math.min(led, readers * (leaders.size() / members.size()));
            withinShares += kept;
            extras += Math.min(readers, led - kept);
        }
        return withinShares + Math.min(extras, leaders.size() % members.size());
    }

    @Test
    void aJoinMovesOnlyTheNewMembersShareIfEveryRackHasAReplica() {
        Function<PartitionId, Set<String>> everywhere = it -> new TreeSet<>(RACKS);
        List<Candidate> members = List.of();
        for (int id = 0; id < 12; id++) {
            List<Candidate> before = new ArrayList<>(members);
            before.add(member(id, RACKS.get(id % 3), ORDERS));
            members = assign(UNIFORM, before, counts(50, 0), everywhere);
            for (int i = 0; i < id; i++) {
                assertThat(members.get(i).current()).isSubsetOf(before.get(i).current());
            }
        }
    }

    @Test
    void differentSubscriptionsKeepTheirBalance() {
        List<Candidate> members = IntStream.range(0, 6)
                .mapToObj(id ->
                        id < 3 ? member(id, RACKS.get(2 - id), ORDERS) : member(id, RACKS.get(id % 3), ORDERS, BILLS))
                .toList();
        members = assign(UNIFORM, members, counts(18, 6), ROUND_ROBIN);
        assertThat(members)
                .allSatisfy(member -> assertThat(member.current()).hasSize(4).allMatch(it -> member.topics()
                        .contains(it.topicId())));
        assertThat(local(members, ROUND_ROBIN)).isEqualTo(24);
    }

    @Test
    void rangesStayCopartitioned() {
        Function<PartitionId, Set<String>> shifted =
                it -> Set.of(RACKS.get((it.partition() + (it.topicId().equals(BILLS) ? 1 : 0)) % 3));
        List<Candidate> members = IntStream.range(0, 4)
                .mapToObj(id -> member(id, RACKS.get(id % 3), ORDERS, BILLS))
                .toList();
        for (Candidate member : assign(new RangeAssignor(), members, counts(10, 10), shifted)) {
            Map<Uuid, List<Integer>> numbers = PartitionId.byTopic(member.current());
            assertThat(numbers.get(ORDERS)).hasSizeBetween(2, 3).isEqualTo(numbers.get(BILLS));
        }
    }

    @Test
    void aLargeGroupLooksAtEachPartitionOnlyAFewTimes() {
        AtomicLong lookups = new AtomicLong();
        Function<PartitionId, Set<String>> counted = it -> {
            lookups.incrementAndGet();
            return ROUND_ROBIN.apply(it);
        };
        List<Candidate> members = IntStream.range(0, 3_000)
                .mapToObj(id -> member(id, RACKS.get(id % 3), ORDERS))
                .toList();
        members = assign(UNIFORM, members, counts(30_000, 0), counted);
        members = assign(UNIFORM, members.subList(3, 3_000), counts(30_000, 0), counted);
        assertThat(local(members, ROUND_ROBIN)).isEqualTo(30_000);
        assertThat(lookups.get()).isLessThanOrEqualTo(2 * 4 * 30_000);
    }

    private static Candidate member(int id, String rack, Uuid... topics) {
        return new Candidate(
                "m%04d".formatted(id), null, new TreeSet<>(List.of(topics)), new TreeSet<>(), Long.MAX_VALUE, rack);
    }

    private static NavigableMap<Uuid, Integer> counts(int orders, int bills) {
        return new TreeMap<>(bills == 0 ? Map.of(ORDERS, orders) : Map.of(ORDERS, orders, BILLS, bills));
    }

    /** Returns the members with their new partitions. */
    private static List<Candidate> assign(
            Assignor assignor,
            List<Candidate> members,
            NavigableMap<Uuid, Integer> counts,
            Function<PartitionId, Set<String>> racks) {
        Map<String, NavigableSet<PartitionId>> result = assignor.assign(members, counts, racks);
        return members.stream()
                .map(it -> new Candidate(
                        it.memberId(),
                        null,
                        it.topics(),
                        result.getOrDefault(it.memberId(), new TreeSet<>()),
                        Long.MAX_VALUE,
                        it.rack()))
                .toList();
    }

    private static long local(List<Candidate> members, Function<PartitionId, Set<String>> racks) {
        return members.stream()
                .mapToLong(member -> member.current().stream()
                        .filter(it -> racks.apply(it).contains(member.rack()))
                        .count())
                .sum();
    }
}
