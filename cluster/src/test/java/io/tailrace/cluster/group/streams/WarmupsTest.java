// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tasks with state move when the state is there. */
class WarmupsTest {

    private static final String WITH_STATE = "1";
    private static final TaskOffsets NOTHING = new TaskOffsets(Map.of(), Map.of());

    private final StreamsBench bench = StreamsBench.withInitialDelayMs(0);
    private final StreamsThread a = new StreamsThread(bench, "a", "p");
    private final StreamsThread b = new StreamsThread(bench, "b", "q");

    @AfterEach
    void replayEqualsLive() {
        assertThat(bench.replayed()).isEqualTo(bench.replicated());
    }

    private static Map<TaskId, TaskRole> withState(StreamsThread thread) {
        Map<TaskId, TaskRole> tasks = new TreeMap<>(thread.owned());
        tasks.keySet().removeIf(task -> !task.subtopology().equals(WITH_STATE));
        return tasks;
    }

    /** So much of the state of each task that the member has now, or would have. */
    private static TaskOffsets has(StreamsThread thread, long position, long end) {
        Map<TaskId, Long> positions = new TreeMap<>();
        Map<TaskId, Long> ends = new TreeMap<>();
        withState(thread).keySet().forEach(task -> {
            positions.put(task, position);
            ends.put(task, end);
        });
        return new TaskOffsets(positions, ends);
    }

    /** One member has all tasks; another joins, and has nothing of their state. */
    private void joinWithoutCopies(int partitions) {
        bench.topics.topic("text", partitions);
        StreamsThread.settle(a);
        b.reporting(NOTHING);
        StreamsThread.settle(a, b);
    }

    @Test
    void aTaskStaysUntilItsNextOwnerHasTheState() {
        joinWithoutCopies(2);

        assertThat(withState(a)).hasSize(2).allSatisfy((task, role) -> assertThat(role)
                .isEqualTo(TaskRole.ACTIVE));
        assertThat(withState(b)).hasSize(1).allSatisfy((task, role) -> assertThat(role)
                .isEqualTo(TaskRole.WARMUP));

        b.reporting(has(b, 5_000, 1_000_000));
        StreamsThread.settle(a, b);
        assertThat(withState(b)).containsValue(TaskRole.WARMUP);

        b.reporting(has(b, 995_000, 1_000_000));
        StreamsThread.settle(a, b);
        assertThat(withState(a)).hasSize(1).containsValue(TaskRole.ACTIVE);
        assertThat(withState(b)).hasSize(1).containsValue(TaskRole.ACTIVE);
        assertThat(a.active()).isEqualTo(b.active());
        int size = bench.written().size();
        StreamsThread.settle(a, b);
        assertThat(bench.written()).as("the group rests").hasSize(size);
    }

    @Test
    void aGroupMakesAFewCopiesAtATime() {
        joinWithoutCopies(10);
        assertThat(withState(a)).hasSize(10);
        for (int done = 2; done <= 5; done += 2) {
            assertThat(withState(b).values())
                    .filteredOn(TaskRole.WARMUP::equals)
                    .hasSize(2);
            b.reporting(has(b, 7, 7));
            StreamsThread.settle(a, b);
            assertThat(withState(b).values())
                    .filteredOn(TaskRole.ACTIVE::equals)
                    .hasSize(done);
        }
        b.reporting(has(b, 7, 7));
        StreamsThread.settle(a, b);
        assertThat(withState(b)).hasSize(5).allSatisfy((task, role) -> assertThat(role)
                .isEqualTo(TaskRole.ACTIVE));
        assertThat(withState(a)).hasSize(5);
    }

    @Test
    void aTaskWithoutAnOwnerDoesNotWaitForItsState() {
        joinWithoutCopies(2);
        a.leave(LEAVE_GROUP_MEMBER_EPOCH);
        StreamsThread.settle(b);

        assertThat(withState(b)).hasSize(2).allSatisfy((task, role) -> assertThat(role)
                .isEqualTo(TaskRole.ACTIVE));
    }

    @Test
    void aMemberThatReportsNoOffsetsGetsItsTasksAtOnce() {
        bench.topics.topic("text", 2);
        StreamsThread.settle(a);
        StreamsThread.settle(a, b);
        assertThat(withState(a)).hasSize(1).containsValue(TaskRole.ACTIVE);
        assertThat(withState(b)).hasSize(1).containsValue(TaskRole.ACTIVE);
    }

    /** The next coordinator knows which tasks are being copied, but not their progress. */
    @Test
    void aCopyGoesOnUnderAnotherCoordinator() {
        joinWithoutCopies(2);
        b.reporting(null);
        bench.group().soft().forgetMember("b");
        bench.topics.topic("text", 3);
        StreamsThread.settle(a, b);

        assertThat(withState(b)).containsValue(TaskRole.WARMUP);
    }
}
