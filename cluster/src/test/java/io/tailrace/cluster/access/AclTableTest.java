// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.access.AclTable.Verdict;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;

class AclTableTest {

    private static final String ALICE = "User:alice";

    /** Without groups. */
    private static final List<String> ALONE = List.of(ALICE);

    private static Acl acl(PatternType pattern, String name, AclOperation operation, AclPermissionType permission) {
        return new Acl(ResourceType.TOPIC, pattern, name, ALICE, "*", operation, permission);
    }

    private static Acl allow(PatternType pattern, String name, AclOperation operation) {
        return acl(pattern, name, operation, AclPermissionType.ALLOW);
    }

    private static Verdict decide(AclOperation operation, String topic, Acl... acls) {
        return new AclTable(Set.of(acls)).decide(ALONE, "10.0.0.1", operation, ResourceType.TOPIC, topic);
    }

    @Test
    void allowsOnlyThePrincipalOperationAndResourceOfARule() {
        Acl read = allow(PatternType.LITERAL, "a", AclOperation.READ);
        assertThat(decide(AclOperation.READ, "a", read)).isEqualTo(Verdict.ALLOWED);
        assertThat(decide(AclOperation.WRITE, "a", read)).isEqualTo(Verdict.NOT_ALLOWED);
        assertThat(decide(AclOperation.READ, "ab", read)).isEqualTo(Verdict.NO_RULE);
        assertThat(new AclTable(Set.of(read))
                        .decide(List.of("User:bob"), "h", AclOperation.READ, ResourceType.TOPIC, "a"))
                .isEqualTo(Verdict.NOT_ALLOWED);
        assertThat(new AclTable(Set.of(read)).decide(ALONE, "h", AclOperation.READ, ResourceType.GROUP, "a"))
                .isEqualTo(Verdict.NO_RULE);
    }

    @Test
    void aRuleForAGroupIsForItsMembers() {
        Acl staffRead = new Acl(
                ResourceType.TOPIC,
                PatternType.PREFIXED,
                "a",
                "Group:staff",
                "*",
                AclOperation.READ,
                AclPermissionType.ALLOW);
        Acl guestsNot = new Acl(
                ResourceType.TOPIC,
                PatternType.LITERAL,
                "ab",
                "Group:guests",
                "*",
                AclOperation.ALL,
                AclPermissionType.DENY);
        AclTable table = new AclTable(Set.of(staffRead, guestsNot));
        List<String> member = List.of(ALICE, "Group:staff");
        List<String> both = List.of(ALICE, "Group:guests", "Group:staff");
        assertThat(table.decide(member, "h", AclOperation.READ, ResourceType.TOPIC, "ab"))
                .isEqualTo(Verdict.ALLOWED);
        assertThat(table.decide(ALONE, "h", AclOperation.READ, ResourceType.TOPIC, "ab"))
                .isEqualTo(Verdict.NOT_ALLOWED);
        assertThat(table.decide(List.of("User:Group:staff"), "h", AclOperation.READ, ResourceType.TOPIC, "ab"))
                .isEqualTo(Verdict.NOT_ALLOWED);
        assertThat(table.decide(both, "h", AclOperation.READ, ResourceType.TOPIC, "ab"))
                .isEqualTo(Verdict.DENIED);
        assertThat(table.decideForAnyName(member, "h", AclOperation.READ, ResourceType.TOPIC))
                .isEqualTo(Verdict.ALLOWED);
    }

    @Test
    void aRuleMayBeForARangeOfAddresses() {
        for (String range : List.of("10.1.0.0/16", "fd00::/8")) {
            AclTable table = new AclTable(Set.of(new Acl(
                    ResourceType.TOPIC,
                    PatternType.LITERAL,
                    "a",
                    ALICE,
                    range,
                    AclOperation.READ,
                    AclPermissionType.DENY)));
            String within = range.startsWith("10") ? "10.1.255.255" : "fd00:0:0:0:0:0:0:7";
            assertThat(table.decide(ALONE, within, AclOperation.READ, ResourceType.TOPIC, "a"))
                    .isEqualTo(Verdict.DENIED);
            for (String outside : List.of("10.2.0.0", "fe80:0:0:0:0:0:0:7")) {
                assertThat(table.decide(ALONE, outside, AclOperation.READ, ResourceType.TOPIC, "a"))
                        .isEqualTo(Verdict.NOT_ALLOWED);
            }
        }
    }

    @Test
    void oneDenialOutweighsAll() {
        assertThat(decide(
                        AclOperation.READ,
                        "orders-1",
                        allow(PatternType.LITERAL, "orders-1", AclOperation.ALL),
                        acl(PatternType.PREFIXED, "ord", AclOperation.READ, AclPermissionType.DENY)))
                .isEqualTo(Verdict.DENIED);
    }

    @Test
    void readingAllowsDescribingButDenyingItDoesNotForbidThat() {
        assertThat(decide(AclOperation.DESCRIBE, "a", allow(PatternType.LITERAL, "a", AclOperation.READ)))
                .isEqualTo(Verdict.ALLOWED);
        assertThat(decide(
                        AclOperation.DESCRIBE,
                        "a",
                        allow(PatternType.LITERAL, "a", AclOperation.DESCRIBE),
                        acl(PatternType.LITERAL, "a", AclOperation.READ, AclPermissionType.DENY)))
                .isEqualTo(Verdict.ALLOWED);
    }

    @Test
    void wildcardsMatchEveryUserHostAndResource() {
        Acl open = new Acl(
                ResourceType.TOPIC,
                PatternType.LITERAL,
                "*",
                "User:*",
                "*",
                AclOperation.READ,
                AclPermissionType.ALLOW);
        assertThat(decide(AclOperation.READ, "any", open)).isEqualTo(Verdict.ALLOWED);
        Acl local = new Acl(
                ResourceType.TOPIC,
                PatternType.LITERAL,
                "*",
                ALICE,
                "127.0.0.1",
                AclOperation.READ,
                AclPermissionType.ALLOW);
        assertThat(decide(AclOperation.READ, "any", local)).isEqualTo(Verdict.NOT_ALLOWED);
    }

    /** Against Kafka's own idea of which rules apply to a resource. */
    @Test
    void findsEachRuleThatAppliesToAName() {
        Random random = new Random(7);
        for (int round = 0; round < 2_000; round++) {
            Set<Acl> acls = new HashSet<>();
            for (int i = 0; i < 12; i++) {
                acls.add(allow(
                        random.nextBoolean() ? PatternType.PREFIXED : PatternType.LITERAL,
                        name(random),
                        AclOperation.READ));
            }
            String topic = name(random);
            AclFilter applying = new AclFilter(
                    ResourceType.TOPIC,
                    PatternType.MATCH,
                    Optional.of(topic),
                    Optional.empty(),
                    Optional.empty(),
                    AclOperation.ANY,
                    AclPermissionType.ANY);
            assertThat(new AclTable(acls).decide(ALONE, "h", AclOperation.READ, ResourceType.TOPIC, topic))
                    .as("%s with %s", topic, acls)
                    .isEqualTo(acls.stream().anyMatch(applying::matches) ? Verdict.ALLOWED : Verdict.NO_RULE);
        }
    }

    /** Against trying every name: those of the rules are shorter, so there is one that only the last rule of a prefix is about. */
    @Test
    void findsWhetherAnOperationIsAllowedOnAnyName() {
        Random random = new Random(11);
        List<String> names = allNames(5);
        for (int round = 0; round < 2_000; round++) {
            Set<Acl> acls = new HashSet<>();
            for (int i = 0; i < 5; i++) {
                boolean everyName = random.nextInt(20) == 0;
                acls.add(acl(
                        !everyName && random.nextBoolean() ? PatternType.PREFIXED : PatternType.LITERAL,
                        everyName ? "*" : name(random),
                        random.nextBoolean() ? AclOperation.WRITE : AclOperation.READ,
                        random.nextInt(3) == 0 ? AclPermissionType.ALLOW : AclPermissionType.DENY));
            }
            AclTable table = new AclTable(acls);
            Set<Verdict> verdicts = EnumSet.noneOf(Verdict.class);
            names.forEach(
                    topic -> verdicts.add(table.decide(ALONE, "h", AclOperation.WRITE, ResourceType.TOPIC, topic)));
            Verdict best = Stream.of(Verdict.ALLOWED, Verdict.NO_RULE, Verdict.NOT_ALLOWED, Verdict.DENIED)
                    .filter(verdicts::contains)
                    .findFirst()
                    .orElseThrow();
            assertThat(table.decideForAnyName(ALONE, "h", AclOperation.WRITE, ResourceType.TOPIC))
                    .as("%s", acls)
                    .isEqualTo(best);
        }
    }

    /** All names of the letters that rules are made of and one more, up to this length. */
    private static List<String> allNames(int length) {
        List<String> names = new ArrayList<>();
        List<String> longest = List.of("");
        for (int i = 0; i < length; i++) {
            longest = longest.stream()
                    .flatMap(start -> Stream.of("a", "b", "c", "z").map(start::concat))
                    .toList();
            names.addAll(longest);
        }
        return names;
    }

    private static String name(Random random) {
        return random.ints(1 + random.nextInt(4), 'a', 'd')
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }
}
