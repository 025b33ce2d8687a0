// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Lanes.Job;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LanesTest {

    @Test
    void eachLaneKeepsItsOrderAndNoneWaitsWithoutNeed() {
        long seed = Long.getLong("tailrace.seed", 1);
        Random random = new Random(seed);
        for (int round = 0; round < 50; round++) {
            int parallel = 1 + random.nextInt(5);
            Lanes<Integer, Integer> lanes = new Lanes<>(parallel);
            List<Job<Integer, Integer>> inWork = new ArrayList<>();
            Map<Integer, Integer> added = new HashMap<>();
            Map<Integer, Integer> begun = new HashMap<>();
            for (int step = 0; step < 400; step++) {
                if (step < 200 && random.nextBoolean()) {
                    int lane = random.nextInt(6);
                    lanes.add(lane, added.merge(lane, 1, Integer::sum));
                } else if (!inWork.isEmpty()) {
                    lanes.done(inWork.remove(random.nextInt(inWork.size())).lane());
                }
                for (var job = lanes.next(); job != null; job = lanes.next()) {
                    assertThat(job.item()).as("seed %d", seed).isEqualTo(begun.merge(job.lane(), 1, Integer::sum));
                    inWork.add(job);
                }
                Set<Integer> busy = new HashSet<>();
                inWork.forEach(job ->
                        assertThat(busy.add(job.lane())).as("seed %d", seed).isTrue());
                assertThat(inWork).as("seed %d", seed).hasSizeLessThanOrEqualTo(parallel);
                boolean couldBegin = added.keySet().stream()
                        .anyMatch(lane -> !busy.contains(lane) && begun.getOrDefault(lane, 0) < added.get(lane));
                assertThat(inWork.size() < parallel && couldBegin)
                        .as("seed %d", seed)
                        .isFalse();
            }
            assertThat(begun).as("seed %d", seed).isEqualTo(added);
        }
    }
}
