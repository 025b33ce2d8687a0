// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class LevelsTest {

    private static List<String> growths(long... heapsKb) {
        Levels levels = new Levels();
        for (long heapKb : heapsKb) {
            Map<Levels.Gauge, Long> sample = new EnumMap<>(Levels.Gauge.class);
            Arrays.stream(Levels.Gauge.values()).forEach(gauge -> sample.put(gauge, 100L));
            sample.put(Levels.Gauge.HEAP_KB, heapKb);
            levels.add(sample);
        }
        return levels.growths();
    }

    @Test
    void aWarmUpAndAPeakAreNoLeak() {
        assertThat(growths(10_000, 20_000, 30_000, 40_000, 41_000, 40_000, 41_000, 90_000, 40_000))
                .isEmpty();
    }

    @Test
    void aSteadyGrowthIsALeak() {
        assertThat(growths(LongStream.range(0, 9).map(it -> 40_000 + it * 2_000).toArray()))
                .containsExactly("HEAP_KB has grown from 48000 to 54000");
    }

    @Test
    void aDownloadThatStaysOpenIsNoLongerLeftOut() {
        Levels levels = new Levels();
        Path leaked = Path.of("data", "remote-block-1.tmp (deleted)");
        Path recent = Path.of("data", "remote-block-2.tmp (deleted)");
        Path segment = Path.of("data", "orders-0", "00000000000000000000.log (deleted)");

        assertThat(levels.countRecentDownloads(List.of(leaked, segment), 0)).isOne();
        assertThat(levels.countRecentDownloads(List.of(leaked, recent), 300_000))
                .isEqualTo(2);
        assertThat(levels.countRecentDownloads(List.of(leaked, recent), 600_000))
                .isOne();
    }

    @Test
    void tooFewSamplesProveNothing() {
        assertThat(growths(1, 1, 1)).containsExactly("only 3 samples were taken");
    }
}
