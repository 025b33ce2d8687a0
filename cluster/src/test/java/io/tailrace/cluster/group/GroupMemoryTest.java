// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.coordinator.Batch;
import io.tailrace.cluster.coordinator.Growth;
import io.tailrace.cluster.group.classic.Members;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The size of the state, and writes that are as large as it. */
class GroupMemoryTest {

    private static final Uuid TOPIC_ID = new Uuid(1, 2);

    private final GroupHarness harness = new GroupHarness(GroupSettings.DEFAULT);

    @Test
    void theEstimateFollowsCommitsUndoReplayAndDeletion() {
        harness.send(commit("g", 100, "", Batch.NO_PRODUCER_ID));
        long bytes = heapBytes(harness);
        assertThat(bytes).isBetween(100 * 128L, 100 * 150L);

        harness.send(commit("g", 100, "", Batch.NO_PRODUCER_ID));
        harness.askInVain(commit("g", 200, "note", Batch.NO_PRODUCER_ID), Errors.NOT_ENOUGH_REPLICAS);
        assertThat(heapBytes(harness)).isEqualTo(bytes).isEqualTo(heapBytes(harness.successor()));

        harness.send(new AdminRequest.Delete("g"));
        assertThat(heapBytes(harness)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void stagedOffsetsCountUntilTheirTransactionEnds(boolean commits) {
        harness.send(commit("g", 10, "", Batch.NO_PRODUCER_ID));
        long bytes = heapBytes(harness);

        harness.send(commit("g", 10, "", 7));
        assertThat(heapBytes(harness)).isGreaterThan(bytes);

        harness.send(new OffsetRequest.EndTransaction(7, (short) 0, 1, commits));
        assertThat(heapBytes(harness)).isEqualTo(bytes);
    }

    @Test
    void aClassicMemberCountsBeforeItReachesTheLog() {
        harness.send(join("g", new byte[100_000]));
        assertThat(harness.written()).isEmpty();
        assertThat(heapBytes(harness)).isGreaterThan(100_000);

        harness.advance(2 * GroupSettings.DEFAULT.expiryCheckMs());
        assertThat(heapBytes(harness)).isZero();
    }

    @Test
    void tellsNewGroupsFromGrowingAndSteadyOnes() {
        harness.send(commit("g", 2, "", Batch.NO_PRODUCER_ID));
        var coordinator = harness.coordinator();

        assertThat(coordinator.growth(commit("g", 2, "short", Batch.NO_PRODUCER_ID)))
                .isEqualTo(Growth.NONE);
        assertThat(coordinator.growth(new AdminRequest.Delete("g"))).isEqualTo(Growth.NONE);
        assertThat(coordinator.growth(commit("g", 3, "", Batch.NO_PRODUCER_ID))).isEqualTo(Growth.WITHIN_ENTRY);
        assertThat(coordinator.growth(commit("g", 2, "x".repeat(100), Batch.NO_PRODUCER_ID)))
                .isEqualTo(Growth.WITHIN_ENTRY);
        assertThat(coordinator.growth(join("g", new byte[0]))).isEqualTo(Growth.WITHIN_ENTRY);
        assertThat(coordinator.growth(commit("new", 1, "", Batch.NO_PRODUCER_ID)))
                .isEqualTo(Growth.NEW_ENTRY);
        assertThat(coordinator.growth(join("new", new byte[0]))).isEqualTo(Growth.NEW_ENTRY);
    }

    @Test
    void aCommitFollowsTheMaxMessageBytesOfTheTopic() {
        OffsetRequest.Commit large = commit("g", 300, "x".repeat(4_000), Batch.NO_PRODUCER_ID);

        assertThat(harness.answer(harness.send(large))).isEqualTo(Errors.UNKNOWN_SERVER_ERROR);
        assertThat(harness.tooLarge()).singleElement().asString().contains("group='g'");

        harness.coordinator().setMaxMessageBytes(8_000_000);
        assertThat(harness.ask(large, OffsetRequest.Committed.class).errors()).containsOnly(Errors.NONE);
    }

    @Test
    void deletesAGroupThatIsLargerThanABatch() {
        harness.send(commit("g", 1_000, "", Batch.NO_PRODUCER_ID));
        harness.coordinator().setMaxMessageBytes(1_000);

        assertThat(harness.ask(new AdminRequest.Delete("g"), AdminRequest.Done.class)
                        .error())
                .isEqualTo(Errors.NONE);
        assertThat(heapBytes(harness.successor())).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void removesManyOffsetsInSteps(boolean byExpiry) {
        for (int group = 0; group < 100; group++) {
            harness.send(commit("g" + group, 100, "", Batch.NO_PRODUCER_ID));
        }
        harness.holdWrites(true);

        if (byExpiry) {
            harness.stepClock(GroupSettings.DEFAULT.offsetsRetentionMs());
            harness.advance(GroupSettings.DEFAULT.expiryCheckMs());
        } else {
            harness.send(new OffsetRequest.DropTopics(Map.of(TOPIC_ID, "t")));
        }

        assertThat(harness.machine().offsets().groupIds()).hasSize(80);
        harness.holdWrites(false);
        assertThat(harness.successor().machine().offsets().groupIds()).isEmpty();
        assertThat(harness.coordinator().openRequests()).isZero();
    }

    private static long heapBytes(GroupHarness of) {
        return of.coordinator().heapBytes();
    }

    private static GroupRequest join(String groupId, byte[] metadata) {
        JoinGroupRequestData join = new JoinGroupRequestData()
                .setGroupId(groupId)
                .setProtocolType("connect")
                .setSessionTimeoutMs(10_000)
                .setRebalanceTimeoutMs(10_000);
        join.protocols()
                .add(new JoinGroupRequestData.JoinGroupRequestProtocol()
                        .setName("p")
                        .setMetadata(metadata));
        return Members.request(groupId, join, 3, "1");
    }

    private static OffsetRequest.Commit commit(String groupId, int partitions, String metadata, long producerId) {
        List<OffsetRequest.Offset> offsets = IntStream.range(0, partitions)
                .mapToObj(partition ->
                        new OffsetRequest.Offset(new TopicPartition("t", partition), TOPIC_ID, 5, 0, metadata))
                .toList();
        return new OffsetRequest.Commit(groupId, "", null, -1, (short) 8, -1, producerId, (short) 0, offsets);
    }
}
