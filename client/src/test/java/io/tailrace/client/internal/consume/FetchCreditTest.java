// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.internal.consume.FetchCredit.Grant;
import io.tailrace.client.internal.consume.FetchCredit.Source;
import io.tailrace.support.TestOptions;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FetchCreditTest {
    @Test
    void fetchesNeverLockMoreThanTheFreeSlots() {
        TestOptions.seeds(500).forEach(seed -> {
            SplittableRandom random = new SplittableRandom(seed);
            List<Source> sources = IntStream.range(0, 1 + random.nextInt(5))
                    .mapToObj(node -> new Source(
                            node,
                            random.nextBoolean(),
                            random.nextBoolean(),
                            random.nextBoolean(),
                            random.nextInt(200)))
                    .toList();
            int slots = random.nextInt(-2, 12);
            List<Grant> grants = FetchCredit.divide(slots, sources, 200);
            assertThat(grants)
                    .as("seed %d", seed)
                    .allMatch(it -> it.records() > 0 && sources.get(it.node()).isFree());
            assertThat(grants.stream().mapToInt(Grant::records).sum())
                    .as("seed %d", seed)
                    .isLessThanOrEqualTo(Math.max(0, slots));
        });
    }

    @Test
    void anIdleBrokerKeepsNoSlotFromABacklog() {
        List<Source> sources = List.of(new Source(1, true, false, false, 0), new Source(2, true, true, true, 40));
        assertThat(FetchCredit.divide(16, sources, 50)).containsExactly(new Grant(2, 16, 10));
        assertThat(FetchCredit.divide(16, sources, 100)).containsExactly(new Grant(1, 1, 0), new Grant(2, 15, 10));
    }

    @Test
    void brokersTakeTurnsWithASingleSlot() {
        List<Source> sources = List.of(new Source(1, true, false, false, 9), new Source(2, true, false, false, 5));
        assertThat(FetchCredit.divide(1, sources, 10)).containsExactly(new Grant(2, 1, 50));
    }
}
