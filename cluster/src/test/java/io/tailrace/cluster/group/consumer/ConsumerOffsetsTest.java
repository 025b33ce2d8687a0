// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import static io.tailrace.cluster.group.consumer.ProtocolMember.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.group.OffsetRequest;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The offset commits and fetches that a consumer group accepts. After each test, the log must match the machine's state. */
class ConsumerOffsetsTest {

    private final GroupBench bench = new GroupBench();

    @AfterEach
    void replayEqualsLive() {
        assertThat(bench.replayed()).isEqualTo(bench.replicated());
    }

    private ProtocolMember member(String id, String... topics) {
        return new ProtocolMember(bench, id, topics);
    }

    @Test
    void takesCommitsOfMembersInTheirEpochOnly() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        assertThat(bench.commit("a", 1, 9, 0)).containsExactly(Errors.NONE);
        assertThat(bench.commit("a", 2, 9, 0)).containsExactly(Errors.STALE_MEMBER_EPOCH);
        assertThat(bench.commit("b", 1, 9, 0)).containsExactly(Errors.UNKNOWN_MEMBER_ID);
        assertThat(bench.commit("a", 1, 8, 0)).containsExactly(Errors.UNSUPPORTED_VERSION);
        assertThat(bench.commit("", -1, 9, 0)).containsExactly(Errors.UNKNOWN_MEMBER_ID);
        a.leave();
        assertThat(bench.commit("", -1, 9, 0)).containsExactly(Errors.NONE);
    }

    @Test
    void acceptsAStaleEpochForAPartitionThatTheMemberOwnedThroughout() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        ProtocolMember b = member("b", "t");
        ProtocolMember.settle(a, b);
        int kept = a.owned().first().partition();
        int lost = 1 - kept;
        assertThat(a.epoch()).isEqualTo(2);
        assertThat(bench.commit("a", 1, 9, kept)).containsExactly(Errors.NONE);
        assertThat(bench.commit("a", 1, 9, lost)).containsExactly(Errors.STALE_MEMBER_EPOCH);
        assertThat(bench.commit("b", 1, 9, lost)).containsExactly(Errors.STALE_MEMBER_EPOCH);
    }

    /** Producers up to those of 4.3 give up for good on a stale member epoch; an illegal generation only costs them the transaction. */
    @Test
    void aProducerThatLostAPartitionGetsAnErrorThatItKnows() {
        bench.topic("t", 2);
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        assertThat(bench.commitInTransaction("a", 1, 0)).containsExactly(Errors.NONE);
        assertThat(bench.commitInTransaction("a", 2, 0)).containsExactly(Errors.ILLEGAL_GENERATION);
        bench.endTransaction();
    }

    @Test
    void checksTheEpochOfAFetchingMember() {
        bench.topic("t", 1);
        member("a", "t").beatAndReconcile();
        assertThat(fetch("a", 1)).isEqualTo(Errors.NONE);
        assertThat(fetch("a", 0)).isEqualTo(Errors.STALE_MEMBER_EPOCH);
        assertThat(fetch("b", 1)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(fetch(null, -1)).isEqualTo(Errors.NONE);
    }

    private Errors fetch(String memberId, int epoch) {
        return bench.ask(new OffsetRequest.Fetch(GROUP, memberId, epoch, false, null), OffsetRequest.Fetched.class)
                .error();
    }

    @ParameterizedTest(name = "{0} protocol")
    @ValueSource(strings = {"consumer", "classic"})
    void retentionCountsFromWhenTheGroupBecameEmpty(String protocol) {
        bench.topic("t", 1);
        if (protocol.equals("consumer")) {
            commitLongAgoAndLeave();
        } else {
            ClassicConsumer a = new ClassicConsumer(bench, "a", null, "t");
            for (int i = 0; i < 10; i++) {
                a.poll();
                bench.advance(1_000);
            }
            assertThat(bench.commit(a.memberId(), a.generation(), 9, 0)).containsExactly(Errors.NONE);
            bench.advanceWhile(bench.retentionMs(), a::poll);
            a.leave();
        }

        bench.assertOffsetsAreRetainedFromNow(GROUP);
    }

    @Test
    void aClassicMemberThatNeverCompletesItsJoinDoesNotEndTheRetention() {
        bench.topic("t", 1);
        commitLongAgoAndLeave();

        bench.send(new ClassicConsumer(bench, "b", null, "t").joinRequest());

        bench.assertOffsetsAreRetainedFromNow(GROUP);
    }

    @Test
    void aCommitToAnEmptyGroupIsRetainedFromItsOwnTime() {
        bench.topic("t", 1);
        commitLongAgoAndLeave();
        bench.advance(bench.retentionMs() / 2);

        assertThat(bench.commit("", -1, 9, 0)).containsExactly(Errors.NONE);

        bench.assertOffsetsAreRetainedFromNow(GROUP);
    }

    private void commitLongAgoAndLeave() {
        ProtocolMember a = member("a", "t");
        a.beatAndReconcile();
        assertThat(bench.commit("a", 1, 9, 0)).containsExactly(Errors.NONE);
        bench.advanceWhile(bench.retentionMs(), a::beat);
        a.leave();
    }
}
