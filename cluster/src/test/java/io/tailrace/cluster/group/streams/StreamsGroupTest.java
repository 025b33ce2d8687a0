// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import static io.tailrace.cluster.group.streams.StreamsBench.GROUP;
import static io.tailrace.cluster.group.streams.StreamsBench.WORD_COUNT;
import static io.tailrace.cluster.group.streams.StreamsBench.spec;
import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH;
import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.coordinator.Batch;
import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.KafkaResponse;
import io.tailrace.cluster.group.OffsetRequest;
import io.tailrace.cluster.group.streams.Topology.Subtopology;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData.TopologyDescriptionSubtopology;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The transitions of a streams group, seen through its requests; after each test the log must match the machine's state. */
class StreamsGroupTest {

    private final StreamsBench bench = StreamsBench.withInitialDelayMs(0);
    private final StreamsThread a = new StreamsThread(bench, "a", "p");
    private final StreamsThread b = new StreamsThread(bench, "b", "q");

    @AfterEach
    void replayEqualsLive() {
        assertThat(bench.replayed()).isEqualTo(bench.replicated());
    }

    private static Set<StreamsStatus.Code> codes(StreamsGroupHeartbeatResponseData response) {
        return response.status().stream()
                .flatMap(status ->
                        Stream.of(StreamsStatus.Code.values()).filter(code -> code.number() == status.statusCode()))
                .collect(Collectors.toSet());
    }

    private Errors commit(String memberId, int epoch, String topic, int partition) {
        OffsetRequest.Offset offset =
                new OffsetRequest.Offset(new TopicPartition(topic, partition), Uuid.ZERO_UUID, 5, -1, "");
        return bench.ask(
                        new OffsetRequest.Commit(
                                GROUP,
                                memberId,
                                null,
                                epoch,
                                (short) 9,
                                -1,
                                Batch.NO_PRODUCER_ID,
                                Batch.NO_PRODUCER_EPOCH,
                                List.of(offset)),
                        OffsetRequest.Committed.class)
                .errors()
                .get(0);
    }

    @Test
    void reportsMissingTopicsUntilTheyExist() {
        assertThat(codes(a.beatAndReconcile())).containsExactly(StreamsStatus.Code.MISSING_SOURCE_TOPICS);
        assertThat(bench.group().stateName()).isEqualTo("NotReady");
        bench.topics.topic("text", 2);
        assertThat(codes(a.beatAndReconcile())).containsExactly(StreamsStatus.Code.MISSING_INTERNAL_TOPICS);
        assertThat(codes(a.beatAndReconcile())).isEmpty();
        assertThat(a.owned()).hasSize(4);
        assertThat(bench.group().stateName()).isEqualTo("Stable");
    }

    @Test
    void waitsForMoreMembersBeforeTheFirstAssignmentOnly() {
        StreamsBench patient = new StreamsBench(StreamsGroupSettings.DEFAULT);
        patient.topics.topic("text", 2);
        StreamsThread first = new StreamsThread(patient, "a", "p");
        StreamsThread second = new StreamsThread(patient, "b", "q");
        first.beatAndReconcile();
        assertThat(codes(first.beatAndReconcile())).containsExactly(StreamsStatus.Code.ASSIGNMENT_DELAYED);
        second.beatAndReconcile();
        patient.advance(3_000);
        first.beatAndReconcile();
        assertThat(first.owned()).as("shared from the start").hasSize(2);
        second.beatAndReconcile();
        assertThat(second.owned()).hasSize(2);
        assertThat(codes(second.beat())).isEmpty();
    }

    @Test
    void reportsADelayUntilTheAssignmentIntervalIsOver() {
        bench.topics.topic("text", 2);
        StreamsThread.settle(a);
        bench.advance(1_000);
        StreamsThread c = new StreamsThread(bench, "c", "r");
        assertThat(codes(b.beatAndReconcile())).isEmpty();
        assertThat(codes(c.beatAndReconcile())).containsExactly(StreamsStatus.Code.ASSIGNMENT_DELAYED);
        assertThat(codes(a.beatAndReconcile()))
                .as("each member")
                .containsExactly(StreamsStatus.Code.ASSIGNMENT_DELAYED);
        bench.advance(1_000);
        assertThat(codes(c.beatAndReconcile())).isEmpty();
    }

    @Test
    void aGroupThatWasEmptyIsAssignedAtOnce() {
        bench.topics.topic("text", 2);
        StreamsThread.settle(a);
        a.leave(LEAVE_GROUP_MEMBER_EPOCH);
        bench.advance(1_000);
        a.beatAndReconcile();
        a.leave(LEAVE_GROUP_MEMBER_EPOCH);
        bench.advance(1);
        assertThat(codes(b.beatAndReconcile())).isEmpty();
        assertThat(b.owned()).hasSize(4);
    }

    @Test
    void newMembersGetEquallyManyTasksOfEachSubtopology() {
        assertThat(tasksOfEachSubtopology(2, 8, 2)).containsOnly(4);
        assertThat(tasksOfEachSubtopology(2, 8, 4)).containsOnly(2);
        assertThat(tasksOfEachSubtopology(3, 6, 3)).containsOnly(2);
    }

    /** How many active tasks and standbys each new member of a process of its own has of each subtopology. */
    private static List<Integer> tasksOfEachSubtopology(int subtopologies, int partitions, int members) {
        Map<TaskId, Boolean> tasks = new HashMap<>();
        for (int task = 0; task < subtopologies * partitions; task++) {
            tasks.put(new TaskId(Integer.toString(task / partitions), task % partitions), true);
        }
        List<TaskAssignor.Candidate> candidates = IntStream.range(0, members)
                .mapToObj(member -> new TaskAssignor.Candidate("m" + member, "p" + member, Map.of()))
                .toList();
        List<Integer> counts = new ArrayList<>();
        for (Map<TaskId, TaskRole> given :
                TaskAssignor.assign(candidates, tasks, 1).values()) {
            for (TaskRole role : List.of(TaskRole.ACTIVE, TaskRole.STANDBY)) {
                for (int subtopology = 0; subtopology < subtopologies; subtopology++) {
                    String id = Integer.toString(subtopology);
                    counts.add((int) given.entrySet().stream()
                            .filter(entry -> entry.getValue() == role
                                    && entry.getKey().subtopology().equals(id))
                            .count());
                }
            }
        }
        return counts;
    }

    @Test
    void writesNothingForAHeartbeatWithoutNews() {
        bench.topics.topic("text", 2);
        StreamsThread.settle(a);
        int size = bench.written().size();
        assertThat(StreamsThread.assigned(a.beat())).isNull();
        assertThat(bench.written()).hasSize(size);
    }

    @Test
    void resendsTheTasksToAMemberThatMissedTheAnswer() {
        bench.topics.topic("text", 2);
        a.beatAndReconcile();
        a.beatInTheDark();
        assertThat(StreamsThread.assigned(a.beat())).hasSize(4);
    }

    @Test
    void movesATaskOnlyWhenItWasGivenBack() {
        bench.topics.topic("text", 2);
        StreamsThread.settle(a);
        bench.advance(1_000);
        b.beatAndReconcile();
        assertThat(b.owned()).isEmpty();
        a.beat();
        b.beatAndReconcile();
        assertThat(b.owned()).as("a has them still").isEmpty();
        a.reconcile();
        a.beat();
        b.beatAndReconcile();
        assertThat(b.owned()).hasSize(2).doesNotContainKeys(a.owned().keySet().toArray(TaskId[]::new));
    }

    @Test
    void aMemberThatKeptACopyTakesOver() {
        bench.topics.groupConfig(GROUP, "streams.num.standby.replicas", "1");
        bench.topics.topic("text", 6);
        StreamsThread c = new StreamsThread(bench, "c", "r");
        StreamsThread.settle(a, b, c);
        Map<TaskId, TaskRole> lost = Map.copyOf(a.owned());
        Set<TaskId> copied = b.owned().keySet();
        a.leave(LEAVE_GROUP_MEMBER_EPOCH);
        StreamsThread.settle(b, c);
        lost.forEach((task, role) -> {
            if (role == TaskRole.ACTIVE && task.subtopology().equals("1")) {
                assertThat((copied.contains(task) ? b : c).owned()).containsEntry(task, TaskRole.ACTIVE);
            }
        });
    }

    @Test
    void aMemberThatFallsSilentLosesItsTasks() {
        bench.topics.topic("text", 2);
        StreamsThread.settle(a, b);
        for (int i = 0; i < 10; i++) {
            bench.advance(5_000);
            b.beatAndReconcile();
        }
        assertThat(bench.group().size()).isOne();
        StreamsThread.settle(b);
        assertThat(b.owned()).hasSize(4);
    }

    @Test
    void aStaticMemberFindsItsTasksAgainUnderAnotherId() {
        bench.topics.topic("text", 2);
        StreamsThread before = new StreamsThread(bench, "before", "p", "instance");
        StreamsThread.settle(before, b);
        Map<TaskId, TaskRole> tasks = Map.copyOf(before.owned());
        before.leave(LEAVE_GROUP_STATIC_MEMBER_EPOCH);
        StreamsThread after = new StreamsThread(bench, "after", "p", "instance");
        after.beatAndReconcile();
        assertThat(after.owned()).isEqualTo(tasks);
    }

    @Test
    void anotherTopologyIsAcceptedWhenNoMemberRunsTheOldOne() {
        Topology other = new Topology(
                0,
                List.of(new Subtopology(
                        "0", List.of("text"), List.of(), List.of(spec("s", 0)), List.of(), List.of(), List.of())));
        bench.topics.topic("text", 2);
        StreamsThread.settle(a);
        b.running(other);
        StreamsGroupHeartbeatResponseData refused = b.beat();
        assertThat(Errors.forCode(refused.errorCode())).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(refused.errorMessage()).contains("stop");
        a.leave(LEAVE_GROUP_MEMBER_EPOCH);
        StreamsThread.settle(b);
        assertThat(b.owned()).containsOnlyKeys(new TaskId("0", 0), new TaskId("0", 1));
    }

    @Test
    void aTopologyWithTopicsOfTheBrokersOwnIsInvalid() {
        a.running(new Topology(
                0,
                List.of(new Subtopology(
                        "0", List.of("__consumer_offsets"), List.of(), List.of(), List.of(), List.of(), List.of()))));
        assertThat(Errors.forCode(a.beat().errorCode())).isEqualTo(Errors.STREAMS_INVALID_TOPOLOGY);
        assertThat(bench.findGroup()).isEmpty();
    }

    @Test
    void offsetsOfTasksThatAMemberKeptMayComeWithItsLastEpoch() {
        bench.topics.topic("text", 2);
        StreamsThread.settle(a);
        int old = a.epoch();
        StreamsThread.settle(a, b);
        assertThat(a.epoch()).isGreaterThan(old);
        a.owned().keySet().forEach(task -> assertThat(commit("a", old, sourceOf(task), task.partition()))
                .isEqualTo(Errors.NONE));
        b.owned().keySet().forEach(task -> assertThat(commit("a", old, sourceOf(task), task.partition()))
                .isEqualTo(Errors.STALE_MEMBER_EPOCH));
        assertThat(commit("nobody", old, "text", 0)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    private static String sourceOf(TaskId task) {
        return task.subtopology().equals("0") ? "text" : "words";
    }

    @Test
    void membersGetEachOthersEndpoints() {
        bench.topics.topic("text", 2);
        StreamsThread.settle(a, b);
        assertThat(a.beat().partitionsByUserEndpoint()).as("no news").isNull();
        b.leave(LEAVE_GROUP_MEMBER_EPOCH);
        StreamsGroupHeartbeatResponseData told = a.beat();
        assertThat(Objects.requireNonNull(told.partitionsByUserEndpoint()))
                .singleElement()
                .satisfies(endpoint -> {
                    assertThat(endpoint.userEndpoint().host()).isEqualTo("p");
                    assertThat(endpoint.activePartitions()).isNotEmpty();
                });
    }

    @Test
    void oneMemberAfterTheOtherIsAskedForTheDescriptionUntilThereIsOne() {
        bench.topics.topic("text", 2);
        assertThat(a.beat().topologyDescriptionRequired()).isTrue();
        assertThat(b.beat().topologyDescriptionRequired()).isFalse();
        bench.advance(30_000);
        assertThat(b.beat().topologyDescriptionRequired()).isTrue();
        assertThat(describe("nobody", 0)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(describe("b", 1)).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(describe("b", 0)).isEqualTo(Errors.NONE);
        bench.advance(30_000);
        assertThat(a.beat().topologyDescriptionRequired()).isFalse();
        KafkaResponse described = bench.ask(new AdminRequest.Describe(GroupType.STREAMS, GROUP), KafkaResponse.class);
        assertThat(((DescribedGroup) described.message()).topologyDescription().subtopologies())
                .extracting(part -> part.subtopologyId())
                .containsExactly("0");
    }

    private Errors describe(String memberId, int epoch) {
        var update = new StreamsGroupTopologyDescriptionUpdateRequestData()
                .setGroupId(GROUP)
                .setMemberId(memberId)
                .setTopologyEpoch(epoch);
        update.topologyDescription()
                .setSubtopologies(List.of(new TopologyDescriptionSubtopology().setSubtopologyId("0")));
        KafkaResponse response = bench.ask(StreamsBench.request(update), KafkaResponse.class);
        return Errors.forCode(((StreamsGroupTopologyDescriptionUpdateResponseData) response.message()).errorCode());
    }

    @Test
    void rejectsAHeartbeatWithOnlySomeOfItsTaskLists() {
        KafkaRequest join = a.next();
        ((StreamsGroupHeartbeatRequestData) join.message()).setWarmupTasks(null);
        assertThat(bench.heartbeat(join).errorMessage()).contains("sent together");
        assertThat(bench.findGroup()).isEmpty();
    }

    @Test
    void isDeletedWhenItIsEmpty() {
        bench.topics.topic("text", 2);
        StreamsThread.settle(a);
        AdminRequest.Delete delete = new AdminRequest.Delete(GROUP);
        assertThat(bench.ask(delete, AdminRequest.Done.class).error()).isEqualTo(Errors.NON_EMPTY_GROUP);
        a.leave(LEAVE_GROUP_MEMBER_EPOCH);
        assertThat(bench.group().topology()).contains(WORD_COUNT);
        assertThat(bench.ask(delete, AdminRequest.Done.class).error()).isEqualTo(Errors.NONE);
        assertThat(bench.findGroup()).isEmpty();
    }

    @Test
    void retentionCountsFromWhenTheLastSessionExpired() {
        bench.topics.topic("text", 2);
        StreamsThread.settle(a);
        assertThat(commit("a", bench.group().epoch(), "text", 0)).isEqualTo(Errors.NONE);
        bench.advanceWhile(bench.retentionMs(), a::beatAndReconcile);

        bench.advance(60_000);

        assertThat(bench.group().isEmpty()).isTrue();
        bench.assertOffsetsAreRetainedFromNow(StreamsBench.GROUP);
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600_000, -3_600_000})
    void aStepOfTheSystemClockChangesNoDelayOfAnAssignment(long stepMs) {
        StreamsBench delayed = StreamsBench.withInitialDelayMs(3_000);
        delayed.topics.topic("text", 2);
        StreamsThread first = new StreamsThread(delayed, "a", "p");
        StreamsThread second = new StreamsThread(delayed, "b", "q");
        first.beatAndReconcile();
        delayed.stepClock(stepMs);
        assertThat(codes(first.beatAndReconcile())).contains(StreamsStatus.Code.ASSIGNMENT_DELAYED);

        StreamsThread.settle(first);
        assertThat(first.owned()).hasSize(4);
        StreamsThread.settle(first, second);
        assertThat(second.owned()).hasSize(2);
    }
}
