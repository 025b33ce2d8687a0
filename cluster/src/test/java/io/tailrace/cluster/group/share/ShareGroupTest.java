// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.access.AccessImage;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.GroupHarness;
import io.tailrace.cluster.group.GroupMachine;
import io.tailrace.cluster.group.GroupSettings;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.KafkaResponse;
import io.tailrace.cluster.group.consumer.PartitionId;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Requests and responses of a share group's members; after each test the log must match the machine's state. */
class ShareGroupTest {

    private static final Uuid TOPIC = new Uuid(7, 1);

    private static final KafkaRequest.Client CLIENT =
            new KafkaRequest.Client("client", "/host", (short) 1, "", topic -> false);

    private ClusterImage image = ClusterImage.empty("cluster");

    private final GroupHarness harness = new GroupHarness(journal -> new GroupMachine(
            GroupSettings.DEFAULT,
            journal,
            List.of((table, classic) -> new ShareKind(ShareGroupSettings.DEFAULT, table, () -> image))));

    @AfterEach
    void replayEqualsLive() {
        assertThat(harness.successor().replicated()).isEqualTo(harness.replicated());
    }

    private void topic(int partitions) {
        List<PartitionImage> made = IntStream.range(0, partitions)
                .mapToObj(index -> PartitionImage.created(index, List.of(1)))
                .toList();
        image = new ClusterImage(
                "cluster",
                image.version() + 1,
                1,
                Map.of("t", new TopicImage("t", TOPIC, made, Map.of())),
                Map.of(TOPIC, "t"),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                0,
                AccessImage.EMPTY);
    }

    /** The fields of a heartbeat's answer that the tests check. */
    private record Result(
            Errors error,
            int memberEpoch,
            @Nullable Set<PartitionId> assignment,
            ShareHeartbeatAnswer.Preparation toPrepare) {}

    private Result beat(String memberId, int epoch) {
        var request = new ShareGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .setSubscribedTopicNames(epoch == 0 ? List.of("t") : null);
        var answer = harness.ask(new KafkaRequest("g", request, CLIENT), ShareHeartbeatAnswer.class);
        var assignment = answer.response().assignment();
        return new Result(
                Errors.forCode(answer.response().errorCode()),
                answer.response().memberEpoch(),
                assignment == null
                        ? null
                        : ids(assignment.topicPartitions().stream().flatMap(topic -> topic.partitions().stream())),
                answer.toPrepare());
    }

    private static Set<PartitionId> ids(Stream<Integer> partitions) {
        return partitions.map(number -> new PartitionId(TOPIC, number)).collect(Collectors.toSet());
    }

    private ShareOffsetsAnswer offsets(ApiMessage request) {
        return harness.ask(new KafkaRequest("g", request, CLIENT), ShareOffsetsAnswer.class);
    }

    private DescribedGroup describe() {
        return (DescribedGroup) harness.ask(new AdminRequest.Describe(GroupType.SHARE, "g"), KafkaResponse.class)
                .message();
    }

    /** Joins, has partitions prepared if it is asked to, and reports again. */
    private Result join(String memberId) {
        Result first = beat(memberId, 0);
        if (first.toPrepare().isEmpty()) {
            return first;
        }
        prepared(first.toPrepare().starts().keySet());
        return beat(memberId, first.memberEpoch());
    }

    private void prepared(Set<PartitionId> partitions) {
        assertThat(harness.ask(new PartitionsPrepared("g", partitions), AdminRequest.Done.class)
                        .error())
                .isEqualTo(Errors.NONE);
    }

    private static Set<PartitionId> partitions(int count) {
        Set<PartitionId> partitions = new HashSet<>();
        IntStream.range(0, count).forEach(number -> partitions.add(new PartitionId(TOPIC, number)));
        return partitions;
    }

    @Test
    void assignsOnlyPreparedPartitions() {
        topic(2);
        Result first = beat("a", 0);
        assertThat(first.assignment()).isEmpty();
        assertThat(first.toPrepare().starts()).containsOnlyKeys(partitions(2)).containsValue(-1L);
        assertThat(beat("b", 0).toPrepare().isEmpty())
                .as("only one is asked to prepare them")
                .isTrue();
        prepared(partitions(2));
        assertThat(beat("a", first.memberEpoch()).assignment()).isEqualTo(partitions(2));
    }

    @Test
    void partitionsThatCouldNotBePreparedAreAskedForAgain() {
        topic(1);
        Result first = beat("a", 0);
        prepared(Set.of());
        assertThat(beat("a", first.memberEpoch()).toPrepare().starts()).hasSize(1);
    }

    @Test
    void aPartitionThatATopicGainsIsReadFromItsFirstRecord() {
        topic(1);
        Result told = join("a");
        topic(2);
        assertThat(beat("a", told.memberEpoch()).toPrepare().starts()).isEqualTo(Map.of(new PartitionId(TOPIC, 1), 0L));
    }

    @Test
    void aHeartbeatWithoutNewsWritesNothing() {
        topic(1);
        Result told = join("a");
        int written = harness.written().size();
        assertThat(beat("a", told.memberEpoch()).assignment()).isNull();
        assertThat(harness.written()).hasSize(written);
    }

    @Test
    void eachMemberHasSomethingAndEachPartitionTwoReaders() {
        topic(3);
        join("a");
        for (String member : List.of("b", "c", "d", "e", "f", "g", "h")) {
            assertThat(join(member).assignment()).as(member).isNotEmpty();
        }
        int[] readers = new int[3];
        for (var member : describe().members()) {
            Result told = beat(member.memberId(), member.memberEpoch());
            Set<PartitionId> reads = told.assignment() == null
                    ? ids(member.assignment().topicPartitions().stream().flatMap(topic -> topic.partitions().stream()))
                    : told.assignment();
            assertThat(reads).as(member.memberId()).isNotEmpty();
            reads.forEach(partition -> readers[partition.partition()]++);
        }
        assertThat(Arrays.stream(readers)).allMatch(count -> count >= 2);
    }

    @Test
    void aLostAnswerIsNoReasonToFenceAMember() {
        topic(1);
        Result told = join("a");
        join("b");
        assertThat(beat("a", told.memberEpoch()).error()).isEqualTo(Errors.NONE);
        assertThat(beat("a", told.memberEpoch()).error()).isEqualTo(Errors.NONE);
        assertThat(beat("a", 99).error()).isEqualTo(Errors.FENCED_MEMBER_EPOCH);
        assertThat(beat("stranger", 1).error()).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void aSilentMemberIsRemovedAndAnEmptyGroupCanBeDeleted() {
        topic(1);
        join("a");
        assertThat(harness.ask(new AdminRequest.Delete("g"), AdminRequest.Done.class)
                        .error())
                .isEqualTo(Errors.NON_EMPTY_GROUP);
        harness.advance(60_000);
        assertThat(describe().groupState()).isEqualTo("Empty");
        assertThat(harness.ask(new AdminRequest.Delete("g"), AdminRequest.Done.class)
                        .error())
                .isEqualTo(Errors.NONE);
        assertThat(harness.machine().groups().size()).isZero();
    }

    @Test
    void aSilentMemberIsRemovedAfterTheLogHasRejectedItsRemoval() {
        topic(1);
        join("a");
        harness.holdWrites(true);
        harness.advance(60_000);
        harness.failNext(Errors.NOT_ENOUGH_REPLICAS, false);
        harness.holdWrites(false);
        assertThat(describe().groupState()).isEqualTo("Stable");

        harness.advance(60_000);

        assertThat(describe().groupState()).isEqualTo("Empty");
    }

    @Test
    void aMemberIsRemovedAfterTheLogHasRejectedItsLeave() {
        topic(1);
        join("a");
        var leave = new ShareGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId("a")
                .setMemberEpoch(LEAVE_GROUP_MEMBER_EPOCH);
        harness.askInVain(new KafkaRequest("g", leave, CLIENT), Errors.NOT_ENOUGH_REPLICAS);
        assertThat(describe().groupState()).isEqualTo("Stable");

        harness.advance(60_000);

        assertThat(describe().groupState()).isEqualTo("Empty");
    }

    @Test
    void aGroupWhoseMembersAreAwayForLongGoesOnWhereItWas() {
        topic(1);
        join("a");
        beat("a", LEAVE_GROUP_MEMBER_EPOCH);
        harness.advance(30L * 24 * 60 * 60 * 1000);
        assertThat(beat("b", 0).toPrepare().isEmpty()).isTrue();
    }

    @Test
    void onlyAGroupWithoutMembersForgetsTopics() {
        topic(1);
        Result told = join("a");
        var delete = new DeleteShareGroupOffsetsRequestData()
                .setGroupId("g")
                .setTopics(List.of(new DeleteShareGroupOffsetsRequestTopic().setTopicName("t")));
        assertThat(offsets(delete).error()).isEqualTo(Errors.NON_EMPTY_GROUP);
        assertThat(told.error()).isEqualTo(Errors.NONE);
        beat("a", LEAVE_GROUP_MEMBER_EPOCH);
        assertThat(offsets(delete).partitions()).isEqualTo(partitions(1));
        assertThat(offsets(delete).partitions()).isEmpty();
    }

    @Test
    void eachBeginningHasAGreaterStateEpochThanTheOneBefore() {
        topic(1);
        int first = beat("a", 0).toPrepare().stateEpoch();
        beat("a", LEAVE_GROUP_MEMBER_EPOCH);
        var alter = new AlterShareGroupOffsetsRequestData().setGroupId("g");
        alter.topics().add(new AlterShareGroupOffsetsRequestTopic().setTopicName("t"));
        int second = offsets(alter).stateEpoch();
        int third = offsets(alter).stateEpoch();
        assertThat(List.of(first, second, third)).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void aGroupIsNotFoundedToMoveNothing() {
        topic(1);
        assertThat(offsets(new AlterShareGroupOffsetsRequestData().setGroupId("g"))
                        .error())
                .isEqualTo(Errors.NONE);
        assertThat(harness.machine().groups().size()).isZero();
    }
}
