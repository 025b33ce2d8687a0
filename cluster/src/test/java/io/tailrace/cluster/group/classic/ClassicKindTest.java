// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import static io.tailrace.cluster.group.classic.Members.GROUP;
import static io.tailrace.cluster.group.classic.Members.LATEST;
import static io.tailrace.cluster.group.classic.Members.beat;
import static io.tailrace.cluster.group.classic.Members.bytes;
import static io.tailrace.cluster.group.classic.Members.group;
import static io.tailrace.cluster.group.classic.Members.join;
import static io.tailrace.cluster.group.classic.Members.joinMessage;
import static io.tailrace.cluster.group.classic.Members.leave;
import static io.tailrace.cluster.group.classic.Members.request;
import static io.tailrace.cluster.group.classic.Members.stableWithOne;
import static io.tailrace.cluster.group.classic.Members.sync;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.GroupHarness;
import io.tailrace.cluster.group.GroupSettings;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.MemberDisconnected;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

final class ClassicKindTest {

    private final GroupHarness harness = new GroupHarness(GroupSettings.DEFAULT);

    @Test
    void waitsForMoreMembersBeforeTheFirstGeneration() {
        long first = harness.send(join("", "1"));
        harness.advance(2_999);
        long second = harness.send(join("", "2"));
        harness.advance(2_000);
        assertThat(harness.isOpen(first)).isTrue();
        harness.advance(1_001);
        assertThat(harness.response(first, JoinGroupResponseData.class).generationId())
                .isEqualTo(1);
        assertThat(harness.response(first, JoinGroupResponseData.class).members())
                .hasSize(2);
        assertThat(harness.response(second, JoinGroupResponseData.class).leader())
                .isEqualTo(harness.response(first, JoinGroupResponseData.class).memberId());
    }

    @Test
    void givesANewMemberItsIdFirstIfItsClientCanTakeOne() {
        JoinGroupResponseData told = harness.call(modernJoin("1"), JoinGroupResponseData.class);
        assertThat(told.errorCode()).isEqualTo(Errors.MEMBER_ID_REQUIRED.code());
        assertThat(told.memberId()).isEqualTo("c-1");
        long again = harness.send(join(told.memberId(), "x"));
        harness.advance(3_000);
        assertThat(harness.response(again, JoinGroupResponseData.class).memberId())
                .isEqualTo("c-1");
    }

    @Test
    void aStepOfTheSystemClockRemovesNoMember() {
        String member = stableWithOne(harness);
        harness.stepClock(3_600_000);
        assertThat(harness.call(beat(member, 1), HeartbeatResponseData.class).errorCode())
                .isEqualTo(Errors.NONE.code());
    }

    @Test
    void membersFromAnotherClusterContinueInTheirGeneration() {
        takeOver();
        assertThat(harness.call(beat("unknown", 3), HeartbeatResponseData.class).errorCode())
                .isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
        GroupHarness next = harness.successor();
        assertThat(next.call(beat("a", 17), HeartbeatResponseData.class).errorCode())
                .isZero();
        assertThat(next.call(beat("b", 16), HeartbeatResponseData.class).errorCode())
                .isEqualTo(Errors.ILLEGAL_GENERATION.code());
        assertThat(next.call(sync("b", 17, Map.of()), SyncGroupResponseData.class)
                        .assignment())
                .isEqualTo(bytes("b"));

        long rejoined = next.send(join("b", "x"));
        assertThat(next.call(beat("a", 17), HeartbeatResponseData.class).errorCode())
                .as("b may be the leader")
                .isEqualTo(Errors.REBALANCE_IN_PROGRESS.code());
        next.send(join("a", "x"));
        assertThat(next.response(rejoined, JoinGroupResponseData.class).generationId())
                .isEqualTo(18);
    }

    @Test
    void restartedClientsDoNotWaitForMembersFromAnotherCluster() {
        takeOver();
        long joined = harness.send(join("", "2"));
        harness.advance(3_000);
        assertThat(harness.response(joined, JoinGroupResponseData.class).members())
                .hasSize(1);
    }

    @Test
    void membersFromAnotherClusterExpire() {
        takeOver();
        harness.advance(45_001);
        assertThat(group(harness).isEmpty()).isTrue();
    }

    /** The first attempt meets a member of this cluster. */
    private void takeOver() {
        DescribedGroup original =
                new DescribedGroup().setProtocolType("consumer").setProtocolData("range");
        List.of("a", "b").forEach(id -> original.members()
                .add(new DescribedGroupMember()
                        .setMemberId(id)
                        .setMemberMetadata(bytes("range"))
                        .setMemberAssignment(bytes(id))));
        String member = stableWithOne(harness);
        harness.send(new AdminRequest.TakeOver(GROUP, original));
        assertThat(group(harness).members()).hasSize(1);
        harness.call(leave(member), LeaveGroupResponseData.class);
        harness.send(new AdminRequest.TakeOver(GROUP, original));
        assertThat(group(harness).members()).hasSize(2);
    }

    private static KafkaRequest modernJoin(String uniqueText) {
        return request(GROUP, joinMessage("", null, List.of("range")), LATEST, uniqueText);
    }

    @Test
    void canBeDeletedWhenItsLastMemberHasLeftThoughAnotherGotAnId() {
        String first = stableWithOne(harness);
        String second =
                harness.call(modernJoin("2"), JoinGroupResponseData.class).memberId();
        harness.send(join(second, "x"));
        harness.call(modernJoin("3"), JoinGroupResponseData.class);
        for (String member : List.of(first, second)) {
            assertThat(group(harness).acceptDelete()).isEqualTo(Errors.NON_EMPTY_GROUP);
            harness.call(leave(member), LeaveGroupResponseData.class);
        }
        assertThat(group(harness).acceptDelete()).isEqualTo(Errors.NONE);
    }

    @Test
    void holdsTheAssignmentUntilItIsDurable() {
        long ticket = harness.send(join("", "1"));
        harness.advance(3_000);
        String id = harness.response(ticket, JoinGroupResponseData.class).memberId();
        harness.holdWrites(true);
        long sync = harness.send(sync(id, 1, Map.of(id, bytes("all"))));
        assertThat(harness.isOpen(sync)).isTrue();
        assertThat(group(harness).state()).isEqualTo(ClassicState.COMPLETING_REBALANCE);
        harness.commitNext();
        assertThat(harness.response(sync, SyncGroupResponseData.class).assignment())
                .isEqualTo(bytes("all"));
        assertThat(group(harness).state()).isEqualTo(ClassicState.STABLE);
    }

    @Test
    void rebalancesWhenTheLogRefusesAnAssignment() {
        long ticket = harness.send(join("", "1"));
        harness.advance(3_000);
        String id = harness.response(ticket, JoinGroupResponseData.class).memberId();
        harness.holdWrites(true);
        long sync = harness.send(sync(id, 1, Map.of(id, bytes("all"))));
        harness.failNext(Errors.NOT_ENOUGH_REPLICAS, false);
        assertThat(harness.answer(sync)).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(group(harness).state()).isEqualTo(ClassicState.PREPARING_REBALANCE);
        assertThat(group(harness).snapshot()).isEmpty();
    }

    @Test
    void reloadsTheLogWhenTheResultOfAnAppendIsUnknown() {
        long ticket = harness.send(join("", "1"));
        harness.advance(3_000);
        String id = harness.response(ticket, JoinGroupResponseData.class).memberId();
        harness.holdWrites(true);
        long sync = harness.send(sync(id, 1, Map.of(id, bytes("all"))));
        harness.failNext(Errors.REQUEST_TIMED_OUT, true);
        assertThat(harness.answer(sync)).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(harness.loads()).isEqualTo(2);
        assertThat(group(harness).state()).isEqualTo(ClassicState.STABLE);
        assertThat(harness.call(beat(id, 1), HeartbeatResponseData.class).errorCode())
                .isEqualTo(Errors.NONE.code());
    }

    @Test
    void aMemberGoesOnWithTheNextCoordinator() {
        String id = stableWithOne(harness);
        GroupHarness next = harness.successor();
        assertThat(next.call(beat(id, 1), HeartbeatResponseData.class).errorCode())
                .isEqualTo(Errors.NONE.code());
        next.advance(10_001);
        assertThat(next.call(beat(id, 1), HeartbeatResponseData.class).errorCode())
                .isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
        assertThat(group(next).state()).isEqualTo(ClassicState.EMPTY);
    }

    @Test
    void dropsAMemberThatMissesItsHeartbeats() {
        String id = stableWithOne(harness);
        harness.advance(9_999);
        assertThat(harness.call(beat(id, 1), HeartbeatResponseData.class).errorCode())
                .isEqualTo(Errors.NONE.code());
        harness.advance(9_999);
        assertThat(group(harness).members()).hasSize(1);
        harness.advance(2);
        assertThat(group(harness).state()).isEqualTo(ClassicState.EMPTY);
    }

    /** KAFKA-9752: a group hung in a rebalance for ever when a member joined and never synced. */
    @Test
    void dropsAMemberThatJoinsAndNeverSyncs() {
        long first = harness.send(join("", "1"));
        long second = harness.send(join("", "2"));
        harness.advance(6_000);
        String leader = harness.response(first, JoinGroupResponseData.class).memberId();
        String silent = harness.response(second, JoinGroupResponseData.class).memberId();
        harness.call(sync(leader, 1, Map.of()), SyncGroupResponseData.class);
        for (int i = 0; i < 30; i++) {
            harness.advance(1_000);
            harness.send(beat(leader, 1));
            harness.send(beat(silent, 1));
        }
        assertThat(group(harness).hasMember(silent)).isFalse();
        assertThat(group(harness).state()).isEqualTo(ClassicState.PREPARING_REBALANCE);
    }

    @Test
    void dropsAMemberThatDoesNotJoinTheNextRound() {
        String id = stableWithOne(harness);
        long newcomer = harness.send(join("", "2"));
        for (int i = 0; i < 29; i++) {
            harness.advance(1_000);
            assertThat(harness.call(beat(id, 1), HeartbeatResponseData.class).errorCode())
                    .isEqualTo(Errors.REBALANCE_IN_PROGRESS.code());
        }
        assertThat(harness.isOpen(newcomer)).isTrue();
        harness.advance(1_000);
        assertThat(harness.response(newcomer, JoinGroupResponseData.class).generationId())
                .isEqualTo(2);
        assertThat(group(harness).hasMember(id)).isFalse();
    }

    @Test
    void electsTheProtocolThatMostPreferOfThoseThatAllKnow() {
        long a = harness.send(join("", null, "1", List.of("sticky", "range")));
        harness.send(join("", null, "2", List.of("range", "sticky")));
        harness.send(join("", null, "3", List.of("range", "other", "sticky")));
        harness.advance(10_000);
        assertThat(harness.response(a, JoinGroupResponseData.class).protocolName())
                .isEqualTo("range");
        assertThat(harness.call(join("", null, "4", List.of("other")), JoinGroupResponseData.class)
                        .errorCode())
                .isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL.code());
    }

    @Test
    void refusesInvalidJoinsAndUnknownMembers() {
        JoinGroupRequestData brief = joinMessage("", null, List.of("range")).setSessionTimeoutMs(5_999);
        assertThat(harness.call(request(GROUP, brief, LATEST, "1"), JoinGroupResponseData.class)
                        .errorCode())
                .isEqualTo(Errors.INVALID_SESSION_TIMEOUT.code());
        assertThat(harness.call(join("", null, "1", List.of()), JoinGroupResponseData.class)
                        .errorCode())
                .isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL.code());
        assertThat(harness.call(join("nobody", "1"), JoinGroupResponseData.class)
                        .errorCode())
                .isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
        assertThat(harness.call(sync("nobody", 1, Map.of()), SyncGroupResponseData.class)
                        .errorCode())
                .isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
        assertThat(errors(harness.call(leave("nobody"), LeaveGroupResponseData.class)))
                .containsExactly(Errors.UNKNOWN_MEMBER_ID);
        assertThat(harness.machine().groups().size()).isZero();
    }

    @Test
    void aFullGroupRejectsFurtherMembers() {
        GroupHarness small = new GroupHarness(GroupSettings.DEFAULT.withMaxSize(1));
        stableWithOne(small);
        assertThat(small.call(join("", "2"), JoinGroupResponseData.class).errorCode())
                .isEqualTo(Errors.GROUP_MAX_SIZE_REACHED.code());
    }

    @Test
    void aStaticMemberComesBackWithoutARebalance() {
        long first = harness.send(join("", "i1", "1", List.of("range")));
        harness.advance(3_000);
        String old = harness.response(first, JoinGroupResponseData.class).memberId();
        harness.call(sync(old, 1, Map.of(old, bytes("mine"))), SyncGroupResponseData.class);

        JoinGroupResponseData back = harness.call(join("", "i1", "2", List.of("range")), JoinGroupResponseData.class);

        assertThat(back.generationId()).isEqualTo(1);
        assertThat(back.skipAssignment()).isTrue();
        assertThat(back.memberId()).isEqualTo("i1-2");
        SyncGroupResponseData synced = harness.call(sync(back.memberId(), 1, Map.of()), SyncGroupResponseData.class);
        assertThat(synced.assignment()).isEqualTo(bytes("mine"));
        assertThat(harness.call(beat(GROUP, old, "i1", 1), HeartbeatResponseData.class)
                        .errorCode())
                .isEqualTo(Errors.FENCED_INSTANCE_ID.code());
        GroupHarness next = harness.successor();
        assertThat(next.call(beat(GROUP, "i1-2", "i1", 1), HeartbeatResponseData.class)
                        .errorCode())
                .isEqualTo(Errors.NONE.code());
    }

    @Test
    void leavesInABatchByMemberIdOrInstanceId() {
        long first = harness.send(join("", "i1", "1", List.of("range")));
        long second = harness.send(join("", "2"));
        harness.advance(6_000);
        String other = harness.response(second, JoinGroupResponseData.class).memberId();
        LeaveGroupResponseData left = harness.call(
                leave(
                        GROUP,
                        new MemberIdentity().setGroupInstanceId("i1"),
                        new MemberIdentity().setMemberId(other),
                        new MemberIdentity().setMemberId("x")),
                LeaveGroupResponseData.class);
        assertThat(errors(left)).containsExactly(Errors.NONE, Errors.NONE, Errors.UNKNOWN_MEMBER_ID);
        assertThat(harness.response(first, JoinGroupResponseData.class).errorCode())
                .isEqualTo(Errors.NONE.code());
        assertThat(group(harness).state()).isEqualTo(ClassicState.EMPTY);
    }

    @Test
    void aClosedConnectionShortensTheSessionUntilTheMemberIsHeardAgain() {
        String id = stableWithOne(harness);
        harness.send(new MemberDisconnected(GROUP, id, 1_000));
        harness.advance(500);
        assertThat(harness.call(beat(id, 1), HeartbeatResponseData.class).errorCode())
                .isEqualTo(Errors.NONE.code());
        harness.advance(5_000);
        assertThat(group(harness).members()).hasSize(1);
        harness.send(new MemberDisconnected(GROUP, id, 1_000));
        harness.advance(1_000);
        assertThat(group(harness).members()).isEmpty();
    }

    @Test
    void theLeaderStartsARebalanceByJoiningAgainAndAFollowerDoesNot() {
        long first = harness.send(join("", "1"));
        long second = harness.send(join("", "2"));
        harness.advance(6_000);
        String leader = harness.response(first, JoinGroupResponseData.class).memberId();
        String follower = harness.response(second, JoinGroupResponseData.class).memberId();
        harness.call(sync(leader, 1, Map.of()), SyncGroupResponseData.class);
        harness.call(sync(follower, 1, Map.of()), SyncGroupResponseData.class);
        assertThat(harness.call(join(follower, "x"), JoinGroupResponseData.class)
                        .generationId())
                .isEqualTo(1);
        long again = harness.send(join(leader, "x"));
        assertThat(harness.isOpen(again)).isTrue();
        assertThat(harness.call(beat(follower, 1), HeartbeatResponseData.class).errorCode())
                .isEqualTo(Errors.REBALANCE_IN_PROGRESS.code());
    }

    private static List<Errors> errors(LeaveGroupResponseData left) {
        return left.members().stream()
                .map(member -> Errors.forCode(member.errorCode()))
                .toList();
    }
}
