// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import static io.tailrace.cluster.group.consumer.ProtocolMember.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.CommittedOffset;
import io.tailrace.cluster.group.KafkaRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each transition of a consumer group, seen through its requests; after each test the log must match the machine's state. */
class ConsumerGroupTest {

    private GroupBench bench = new GroupBench();

    @AfterEach
    void replayEqualsLive() {
        assertThat(bench.replayed()).isEqualTo(bench.replicated());
    }

    private ProtocolMember member(String id, String... topics) {
        return new ProtocolMember(bench, id, topics);
    }

    private Errors refusal(KafkaRequest heartbeat) {
        return bench.heartbeat(heartbeat).error();
    }

    private static KafkaRequest join(String memberId, List<String> topics, String regex) {
        return ProtocolMember.request(memberId, 0, null, topics, regex, Set.of());
    }

    @Test
    void givesTheFirstMemberEverythingAtOnce() {
        bench.topic("t", 3);
        ProtocolMember a = member("a", "t");
        ProtocolMember.Response response = a.beatAndReconcile();
        assertThat(response.memberEpoch()).isEqualTo(1);
        assertThat(a.owned())
                .containsExactly(bench.partition("t", 0), bench.partition("t", 1), bench.partition("t", 2));
        assertThat(bench.group(GROUP).stateName()).isEqualTo("Stable");
    }

    @Test
    void writesNothingForAHeartbeatWithoutNews() {
        bench.topic("t", 3);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        int size = bench.written().size();
        assertThat(a.beat().assignment()).isNull();
        assertThat(bench.written().size()).isEqualTo(size);
    }

    @Test
    void movesAPartitionOnlyWhenItsOwnerHasGivenItBack() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        ProtocolMember b = member("b", "t");
        a.beatAndReconcile();

        assertThat(b.beatAndReconcile().memberEpoch()).isEqualTo(2);
        assertThat(b.owned()).isEmpty();
        assertThat(b.assignment().state()).isEqualTo(MemberState.UNRELEASED_PARTITIONS);

        ProtocolMember.Response told = a.beat();
        assertThat(told.memberEpoch())
                .as("stays in its epoch until it has revoked")
                .isEqualTo(1);
        assertThat(told.assignment()).hasSize(1);
        assertThat(a.assignment().state()).isEqualTo(MemberState.UNREVOKED_PARTITIONS);
        assertThat(bench.group(GROUP).stateName()).isEqualTo("Reconciling");

        b.beatAndReconcile();
        assertThat(b.owned()).as("still held by a").isEmpty();

        a.beat();
        assertThat(a.epoch()).as("a has not confirmed yet").isEqualTo(1);
        a.reconcile();
        assertThat(a.beat().memberEpoch()).isEqualTo(2);
        b.beatAndReconcile();
        assertThat(b.owned()).hasSize(1).doesNotContainAnyElementsOf(a.owned());
        assertThat(bench.group(GROUP).stateName()).isEqualTo("Stable");
    }

    /** The member owns nothing yet, as it does not know the topic's name. It may still take its earlier assignment before it learns of the change. */
    @Test
    void givesOthersNoPartitionThatAMemberWasAssignedAndMayStillTake() {
        bench.topic("t", 2);
        ProtocolMember slow = member("a", "t");
        ProtocolMember other = member("b", "t");
        assertThat(slow.beat().assignment()).hasSize(2);
        other.beatAndReconcile();

        ProtocolMember.Response told = slow.beat();

        assertThat(told.assignment()).as("is told to give one back").hasSize(1);
        assertThat(slow.assignment().state()).isEqualTo(MemberState.UNREVOKED_PARTITIONS);
        other.beatAndReconcile();
        assertThat(other.owned()).as("nobody knows whether a has taken it over").isEmpty();
        slow.beat();
        other.beatAndReconcile();
        assertThat(other.owned()).as("a says nothing of what it may keep").isEmpty();
        slow.reconcile();
        slow.beat();
        other.beatAndReconcile();
        assertThat(other.owned()).hasSize(1).doesNotContainAnyElementsOf(slow.owned());
    }

    @Test
    void believesAMemberThatJoinsAgainThatItOwnsNothing() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        ProtocolMember b = member("b", "t");
        a.beatAndReconcile();
        b.beatAndReconcile();
        a.abandon();
        a.beatAndReconcile();
        b.beatAndReconcile();
        assertThat(b.owned()).hasSize(1).doesNotContainAnyElementsOf(a.owned());
    }

    @Test
    void removesAMemberThatDoesNotRevokeInTime() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        ProtocolMember b = member("b", "t");
        a.beatAndReconcile();
        b.beatAndReconcile();
        assertThat(a.beat().assignment()).hasSize(1);
        long toldMs = bench.nowMs();
        while (a.beat().error() == Errors.NONE) {
            b.beatAndReconcile();
            bench.advance(5_000);
        }
        assertThat(bench.nowMs() - toldMs).as("the rebalance timeout").isEqualTo(60_000);
        assertThat(bench.group(GROUP).member("a")).isNull();
        b.beatAndReconcile();
        assertThat(b.owned()).hasSize(2);
    }

    @Test
    void removesASilentMemberWhenItsSessionEnds() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        bench.advance(44_999);
        assertThat(bench.group(GROUP).member("a")).isNotNull();
        bench.advance(1);
        assertThat(bench.group(GROUP).member("a")).isNull();
        assertThat(bench.group(GROUP).stateName()).isEqualTo("Empty");
        assertThat(a.beat().error()).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600_000, -3_600_000})
    void aStepOfTheSystemClockNeitherEndsNorProlongsASession(long stepMs) {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        bench.stepClock(stepMs);
        bench.advance(44_999);
        assertThat(bench.group(GROUP).member("a")).isNotNull();
        bench.advance(1);
        assertThat(bench.group(GROUP).member("a")).isNull();
    }

    @Test
    void letsAGroupHaveItsOwnSessionTimeoutWithinBounds() {
        bench.topic("t", 1);
        bench.groupConfig(GROUP, "consumer.session.timeout.ms", "50000");
        member("a", "t").beat();
        bench.advance(49_999);
        assertThat(bench.group(GROUP).isEmpty()).isFalse();
        bench.advance(1);
        assertThat(bench.group(GROUP).isEmpty()).isTrue();
    }

    @Test
    void fencesAWrongEpochButAcceptsTheRequestWhoseAnswerWasLost() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        Set<PartitionId> both = Set.copyOf(a.owned());
        assertThat(refusal(ProtocolMember.request("a", 7, null, null, null, null)))
                .isEqualTo(Errors.FENCED_MEMBER_EPOCH);
        ProtocolMember b = member("b", "t");
        b.beat();
        a.beatAndReconcile();
        a.beatInTheDark();
        assertThat(a.assignment().memberEpoch()).isEqualTo(2);
        assertThat(refusal(ProtocolMember.request("a", 1, null, null, null, both)))
                .as("owns more than it may")
                .isEqualTo(Errors.FENCED_MEMBER_EPOCH);
        assertThat(refusal(ProtocolMember.request("a", 1, null, null, null, null)))
                .as("does not say what it owns")
                .isEqualTo(Errors.FENCED_MEMBER_EPOCH);
        assertThat(a.beat().memberEpoch()).isEqualTo(2);
    }

    @Test
    void takesAFencedMemberBackUnderItsOwnId() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        a.abandon();
        assertThat(a.beatAndReconcile().error()).isEqualTo(Errors.NONE);
        assertThat(a.owned()).hasSize(2);
    }

    @Test
    void refusesMalformedRequests() {
        assertThat(refusal(ProtocolMember.request("", 0, null, List.of("t"), null, Set.of())))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(refusal(ProtocolMember.request("a", 0, null, null, null, Set.of())))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(refusal(ProtocolMember.request("a", 0, null, List.of("t"), null, null)))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(refusal(ProtocolMember.request("a", -2, null, null, null, null)))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(refusal(ProtocolMember.request("a", -3, null, null, null, null)))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(refusal(ProtocolMember.request("a", 1, null, null, null, null)))
                .isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(refusal(ProtocolMember.request("a", -1, null, null, null, null)))
                .isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(bench.findGroup(GROUP)).isEmpty();
    }

    @Test
    void refusesAnAssignorThatItDoesNotHave() {
        assertThat(refusal(join("a", "magic"))).isEqualTo(Errors.UNSUPPORTED_ASSIGNOR);
    }

    @Test
    void usesTheAssignorThatItsMembersVoteFor() {
        bench.topic("t", 1);
        bench.heartbeat(join("a", "range"));
        assertThat(bench.group(GROUP).assignor().name()).isEqualTo("range");
    }

    private static KafkaRequest join(String memberId, String assignor) {
        KafkaRequest join = join(memberId, List.of("t"), null);
        ((ConsumerGroupHeartbeatRequestData) join.message()).setServerAssignor(assignor);
        return join;
    }

    @Test
    void limitsTheSizeOfAGroup() {
        bench = new GroupBench(ConsumerGroupSettings.DEFAULT.withMaxSize(1));
        bench.topic("t", 1);
        ProtocolMember a = member("a", "t");
        a.beat();
        assertThat(member("b", "t").beat().error()).isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);
        assertThat(a.beat().error()).isEqualTo(Errors.NONE);
    }

    @Test
    void keepsThePlaceOfAStaticMemberThatWillBeBack() {
        bench.topic("t", 4);
        ProtocolMember a = new ProtocolMember(bench, "a", "i", List.of("t"));
        ProtocolMember b = member("b", "t");
        ProtocolMember.settle(a, b);
        Set<PartitionId> had = Set.copyOf(a.owned());
        int epoch = bench.group(GROUP).epoch();
        a.leaveForAWhile();
        assertThat(b.beat().memberEpoch()).isEqualTo(b.epoch());
        ProtocolMember back = new ProtocolMember(bench, "a2", "i", List.of("t"));
        back.beatAndReconcile();
        assertThat(back.owned()).isEqualTo(had);
        assertThat(bench.group(GROUP).epoch()).as("nobody else notices").isEqualTo(epoch);
        assertThat(bench.group(GROUP).member("a")).isNull();
    }

    @Test
    void doesNotGiveAnInstanceIdTwice() {
        bench.topic("t", 1);
        ProtocolMember a = new ProtocolMember(bench, "a", "i", List.of("t"));
        a.beatAndReconcile();
        ProtocolMember thief = new ProtocolMember(bench, "b", "i", List.of("t"));
        assertThat(thief.beat().error()).isEqualTo(Errors.UNRELEASED_INSTANCE_ID);
        a.leaveForAWhile();
        assertThat(thief.beat().error()).isEqualTo(Errors.NONE);
        assertThat(refusal(ProtocolMember.request("a", 1, "i", null, null, null)))
                .isEqualTo(Errors.FENCED_INSTANCE_ID);
        assertThat(refusal(ProtocolMember.request("a", -1, "i", null, null, null)))
                .isEqualTo(Errors.FENCED_INSTANCE_ID);
        assertThat(refusal(ProtocolMember.request("x", 1, "other", null, null, null)))
                .isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void removesAStaticMemberThatDoesNotComeBack() {
        bench.topic("t", 1);
        ProtocolMember a = new ProtocolMember(bench, "a", "i", List.of("t"));
        a.beatAndReconcile();
        a.leaveForAWhile();
        bench.advance(45_000);
        assertThat(bench.group(GROUP).isEmpty()).isTrue();
    }

    @Test
    void assignsNewPartitionsAndTakesDeletedTopicsAway() {
        bench.topic("t", 1);
        ProtocolMember a = member("a", "t", "later");
        a.beatAndReconcile();
        assertThat(a.owned()).hasSize(1);
        bench.topic("t", 3);
        a.beatAndReconcile();
        assertThat(a.owned()).hasSize(3);
        bench.topic("later", 2);
        ProtocolMember.settle(a);
        assertThat(a.owned()).hasSize(5);
        bench.deleteTopic("t");
        ProtocolMember.settle(a);
        assertThat(a.owned()).containsExactly(bench.partition("later", 0), bench.partition("later", 1));
    }

    @Test
    void ignoresTopicsWithoutSubscribers() {
        bench.topic("t", 1);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        int size = bench.written().size();
        bench.topic("other", 5);
        a.beat();
        assertThat(bench.written().size()).isEqualTo(size);
    }

    @Test
    void resolvesPatternsAndFollowsNewTopics() {
        bench.topic("app-1", 1);
        bench.topic("sys", 1);
        bench.topic("my-app-1", 1);
        ProtocolMember a = member("a");
        a.subscribe(List.of(), "app-.*");
        ProtocolMember.settle(a);
        assertThat(a.owned()).as("matched in full").containsExactly(bench.partition("app-1", 0));
        bench.topic("app-2", 2);
        bench.advance(10_001);
        ProtocolMember.settle(a);
        assertThat(a.owned()).hasSize(3);
        assertThat(bench.group(GROUP).mayReadTopic("app-2")).isTrue();
        a.subscribe(List.of("sys"), null);
        ProtocolMember.settle(a);
        assertThat(a.owned()).containsExactly(bench.partition("sys", 0));
        assertThat(bench.group(GROUP).regexes()).isEmpty();
    }

    @Test
    void refusesABrokenPatternBeforeItWritesAnything() {
        assertThat(refusal(join("a", List.of(), "a(b"))).isEqualTo(Errors.INVALID_REGULAR_EXPRESSION);
        assertThat(bench.written().size()).isZero();
    }

    @Test
    void matchesOnlyTopicsThatTheMemberMaySee() {
        bench.topic("open", 1);
        bench.topic("secret", 1);
        KafkaRequest join = ProtocolMember.request(
                new ConsumerGroupHeartbeatRequestData()
                        .setMemberId("a")
                        .setRebalanceTimeoutMs(1_000)
                        .setSubscribedTopicRegex(".*")
                        .setTopicPartitions(List.of()),
                "open"::equals);
        assertThat(bench.heartbeat(join).assignment()).containsExactly(bench.partition("open", 0));
    }

    @Test
    void takesUnsubscribedTopicsAway() {
        bench.topic("t", 1);
        bench.topic("u", 1);
        ProtocolMember a = member("a", "t", "u");
        a.beatAndReconcile();
        a.subscribe(List.of("u"), null);
        assertThat(a.beat().assignment()).containsExactly(bench.partition("u", 0));
    }

    // Offsets.

    // Administration.

    @Test
    void isListedDescribedAndDeleted() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        assertThat(bench.ask(new AdminRequest.ListGroups(Set.of(), Set.of("consumer")), AdminRequest.Listed.class)
                        .groups())
                .containsExactly(new AdminRequest.Listing(GROUP, "consumer", "Stable", "Consumer"));
        DescribedGroup described = describe(GROUP);
        assertThat(described.assignorName()).isEqualTo("uniform");
        assertThat(described.members()).hasSize(1);
        assertThat(described.members().get(0).assignment().topicPartitions())
                .containsExactly(new TopicPartitions()
                        .setTopicId(bench.partition("t", 0).topicId())
                        .setTopicName("t")
                        .setPartitions(List.of(0, 1)));
        assertThat(bench.call(
                                new AdminRequest.Describe(GroupType.CLASSIC, GROUP),
                                DescribeGroupsResponseData.DescribedGroup.class)
                        .errorCode())
                .isEqualTo(Errors.GROUP_ID_NOT_FOUND.code());
        assertThat(describe("x").errorCode()).isEqualTo(Errors.GROUP_ID_NOT_FOUND.code());
        assertThat(delete()).isEqualTo(Errors.NON_EMPTY_GROUP);
        a.leave();
        assertThat(delete()).isEqualTo(Errors.NONE);
        assertThat(bench.findGroup(GROUP)).isEmpty();
    }

    private DescribedGroup describe(String groupId) {
        return bench.call(new AdminRequest.Describe(GroupType.CONSUMER, groupId), DescribedGroup.class);
    }

    private Errors delete() {
        return bench.ask(new AdminRequest.Delete(GROUP), AdminRequest.Done.class)
                .error();
    }

    // Writes that fail.

    @Test
    void forgetsChangesThatTheLogRefused() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        String before = bench.replicated();
        assertThat(bench.askInVain(join("b", List.of("t"), null), Errors.NOT_ENOUGH_REPLICAS))
                .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(bench.replicated()).isEqualTo(before);
        bench.topic("t", 4);
        assertThat(bench.askInVain(a.next(), Errors.NOT_ENOUGH_REPLICAS)).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        ProtocolMember.settle(a);
        assertThat(a.owned())
                .as("the change of the topic is not lost with the write")
                .hasSize(4);
    }

    @Test
    void goesOnAfterTheCoordinatorMoved() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        ProtocolMember b = member("b", "t");
        a.beatAndReconcile();
        b.beat();
        a.beat();
        assertThat(bench.askInVain(join("c", List.of("t"), null), Errors.UNKNOWN_SERVER_ERROR))
                .isEqualTo(Errors.UNKNOWN_SERVER_ERROR);
        a.reconcile();
        ProtocolMember.settle(a, b);
        assertThat(a.owned()).hasSize(1);
        assertThat(b.owned()).hasSize(1);
        bench.advance(45_000);
        assertThat(bench.group(GROUP).isEmpty()).as("sessions were set anew").isTrue();
    }

    // From one protocol to the other.

    @Test
    void takesTheIdOfAnEmptyClassicGroupWithItsOffsets() {
        bench.topic("t", 1);
        assertThat(bench.commit("", -1, 9, 0)).containsExactly(Errors.NONE);
        assertThat(bench.machine().groups().get(GROUP)).isNotInstanceOf(ConsumerGroup.class);
        member("a", "t").beatAndReconcile();
        assertThat(bench.group(GROUP).size()).isEqualTo(1);
        CommittedOffset kept = bench.machine().offsets().get(GROUP, new TopicPartition("t", 0));
        assertThat(kept).isNotNull();
    }

    @Test
    void givesItsIdToAClassicMemberWhenEmpty() {
        bench.topic("t", 1);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        assertThat(classicJoin()).isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL);
        assertThat(bench.commit("a", 1, 9, 0)).containsExactly(Errors.NONE);
        a.leave();
        assertThat(classicJoin()).isEqualTo(Errors.MEMBER_ID_REQUIRED);
        assertThat(bench.findGroup(GROUP)).isEmpty();
        assertThat(bench.machine().offsets().get(GROUP, new TopicPartition("t", 0)))
                .isNotNull();
    }

    /** JoinGroup with a subscription that a consumer group cannot read. */
    private Errors classicJoin() {
        KafkaRequest join = new ClassicConsumer(bench, "fresh", null, "t").joinRequest();
        ((JoinGroupRequestData) join.message()).protocols().forEach(protocol -> protocol.setMetadata(new byte[0]));
        return Errors.forCode(bench.call(join, JoinGroupResponseData.class).errorCode());
    }

    @Test
    void isBalancedWithManyMembers() {
        bench.topic("t", 20);
        List<ProtocolMember> members = new ArrayList<>();
        IntStream.range(0, 6).forEach(i -> members.add(member("m" + i, "t")));
        ProtocolMember.settle(members.toArray(new ProtocolMember[0]));
        assertThat(members)
                .allSatisfy(member -> assertThat(member.owned().size()).isBetween(3, 4));
    }
}
