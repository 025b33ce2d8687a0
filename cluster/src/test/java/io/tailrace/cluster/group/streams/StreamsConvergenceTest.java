// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.group.consumer.ConsumerGroupSettings.Bounded;
import io.tailrace.support.TestOptions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Up to six threads of three processes do whatever they do, in any order, with lost answers, slow revocation, crashes, and more partitions. At
 * every moment no task runs twice, no process has a task twice, and the log, compacted or not, matches the machine's state; when they have
 * calmed down, every task runs, and has its copies.
 */
class StreamsConvergenceTest {

    private static final int RUNS = TestOptions.seedCount(50);
    private static final int STEPS = 40;

    private static final class World {
        final Random random;
        final int standbys;
        final StreamsBench bench;
        final Map<Integer, StreamsThread> threads = new HashMap<>();
        final Map<StreamsThread, Long> lastBeatMs = new HashMap<>();
        int born;
        int partitions = 3;

        World(long seed) {
            random = new Random(seed);
            standbys = random.nextInt(3);
            bench = new StreamsBench(new StreamsGroupSettings(
                    new Bounded(45_000, 45_000, 60_000),
                    new Bounded(5_000, 5_000, 15_000),
                    new Bounded(random.nextInt(2) * 1_000, 0, 15_000),
                    100,
                    new Bounded(standbys, 0, 2),
                    random.nextInt(2) * 3_000,
                    new StreamsGroupSettings.Warmup(random.nextInt(3), 10, 60_000)));
            bench.topics.topic("text", partitions);
        }

        void step() {
            int slot = random.nextInt(6);
            StreamsThread thread = threads.get(slot);
            int dice = random.nextInt(12);
            if (thread == null) {
                if (dice < 4) {
                    StreamsThread born = new StreamsThread(bench, "m" + this.born++, "p" + slot % 3);
                    threads.put(slot, born);
                    alive(born);
                    born.beat();
                }
            } else if (dice < 2) {
                if (bench.findGroup().isPresent()) {
                    thread.leave(-1);
                }
                threads.remove(slot);
            } else if (dice == 2) {
                threads.remove(slot);
            } else if (dice == 3) {
                bench.advance(random.nextInt(20_000));
            } else if (dice == 4) {
                alive(thread);
                thread.beatInTheDark();
            } else if (dice < 7) {
                alive(thread);
                thread.beat();
            } else {
                alive(thread);
                thread.beatAndReconcile();
            }
            // A client knows how long it has not reached its coordinator, and stops before its session ends.
            threads.values().forEach(each -> {
                if (bench.nowMs() - lastBeatMs.getOrDefault(each, 0L) >= 45_000 || !known(each)) {
                    each.abandon();
                }
            });
        }

        private boolean known(StreamsThread thread) {
            return bench.findGroup()
                    .map(group -> group.member(thread.memberId()) != null)
                    .orElse(false);
        }

        private void alive(StreamsThread thread) {
            lastBeatMs.put(thread, bench.nowMs());
        }

        void calmDown() {
            for (int round = 0; round < 30; round++) {
                bench.advance(5_000);
                threads.values().forEach(StreamsThread::beatAndReconcile);
            }
        }

        void checkExclusive(String about) {
            Set<TaskId> running = new HashSet<>();
            Map<String, Set<TaskId>> byProcess = new HashMap<>();
            threads.values().forEach(thread -> thread.owned().forEach((task, role) -> {
                if (role == TaskRole.ACTIVE) {
                    assertThat(running.add(task))
                            .as("%s: %s runs twice", about, task)
                            .isTrue();
                }
                assertThat(byProcess
                                .computeIfAbsent(thread.processId(), first -> new HashSet<>())
                                .add(task))
                        .as("%s: %s is twice in %s", about, task, thread.processId())
                        .isTrue();
            }));
        }

        void checkComplete(String about) {
            Map<TaskId, List<TaskRole>> had = new TreeMap<>();
            Set<String> processes = new HashSet<>();
            long least = Long.MAX_VALUE;
            long most = 0;
            for (StreamsThread thread : threads.values()) {
                processes.add(thread.processId());
                least = Math.min(least, thread.active());
                most = Math.max(most, thread.active());
                thread.owned().forEach((task, role) -> had.computeIfAbsent(task, first -> new ArrayList<>())
                        .add(role));
            }
            if (threads.isEmpty()) {
                return;
            }
            assertThat(bench.group().stateName()).as(about).isEqualTo("Stable");
            assertThat(most - least).as(about + " is even").isLessThan(2);
            assertThat(had).as(about).hasSize(2 * partitions);
            had.forEach((task, roles) -> {
                int copies = task.subtopology().equals("1") ? Math.min(standbys, processes.size() - 1) : 0;
                assertThat(roles).as("%s %s", about, task).hasSize(1 + copies).containsOnlyOnce(TaskRole.ACTIVE);
            });
        }
    }

    @Test
    void convergesToACompleteExclusiveEvenAssignmentFromAnywhere() {
        long base = TestOptions.seed();
        for (int run = 0; run < RUNS; run++) {
            long seed = base + run;
            World world = new World(seed);
            for (int step = 0; step < STEPS; step++) {
                world.step();
                String about = "-Dtailrace.seed=" + seed + " step " + step;
                world.checkExclusive(about);
                assertThat(world.bench.replayed()).as(about).isEqualTo(world.bench.replicated());
                assertThat(world.bench.replayedCompacted()).as(about).isEqualTo(world.bench.replicated());
            }
            world.calmDown();
            String about = "-Dtailrace.seed=" + seed + " at the end";
            world.checkExclusive(about);
            world.checkComplete(about);
            int size = world.bench.written().size();
            world.threads.values().forEach(StreamsThread::beatAndReconcile);
            assertThat(world.bench.written().size())
                    .as(about + " nothing moves")
                    .isEqualTo(size);
        }
    }
}
