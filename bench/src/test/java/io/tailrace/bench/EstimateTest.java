// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EstimateTest {

    private static Estimate ofOneTo(int count) {
        return Estimate.of(
                IntStream.range(0, count).mapToObj(i -> (double) count - i).toList());
    }

    /** The ranks are those of the sign test's tables. */
    @Test
    void takesTheIntervalFromOrderStatistics() {
        assertThat(ofOneTo(6)).isEqualTo(new Estimate(3.5, 1, 6, 6));
        assertThat(ofOneTo(9)).isEqualTo(new Estimate(5, 2, 8, 9));
        assertThat(ofOneTo(12)).isEqualTo(new Estimate(6.5, 3, 10, 12));
        assertThat(ofOneTo(40)).isEqualTo(new Estimate(20.5, 14, 27, 40));
        assertThat(ofOneTo(100)).isEqualTo(new Estimate(50.5, 40, 61, 100));
        assertThat(ofOneTo(10_000).low()).isCloseTo(4902, within(1.0));
    }

    @Test
    void hasNoIntervalWithFewerThanSixSamples() {
        assertThat(ofOneTo(0).median()).isNaN();
        assertThat(ofOneTo(0).hasInterval()).isFalse();
        assertThat(ofOneTo(5)).isEqualTo(new Estimate(3, 1, 5, 5));
        assertThat(ofOneTo(5).hasInterval()).isFalse();
        assertThat(ofOneTo(6).hasInterval()).isTrue();
    }

    @Test
    void containsTheTrueMedianInNineteenOfTwentyRuns() {
        Random random = new Random(1);
        long hits = IntStream.range(0, 2000)
                .mapToObj(run -> Estimate.of(Stream.generate(() -> Math.exp(random.nextGaussian()))
                        .limit(40)
                        .toList()))
                .filter(it -> it.low() <= 1 && 1 <= it.high())
                .count();
        assertThat(hits).isBetween(1900L, 1960L);
    }

    @Test
    void resolvesThreePercentWhileTheMachineDriftsThreefold() {
        Random random = new Random(1);
        List<Double> faster = new ArrayList<>();
        List<Double> slower = new ArrayList<>();
        for (int round = 0; round < 40; round++) {
            double machine = 2 + Math.sin(round / 5.0);
            faster.add(machine * 0.97 * (1 + 0.02 * random.nextGaussian()));
            slower.add(machine * (1 + 0.02 * random.nextGaussian()));
        }
        assertThat(Estimate.of(faster).high()).isGreaterThan(Estimate.of(slower).low());
        assertThat(Estimate.ofRatios(faster, slower).median()).isCloseTo(0.97, within(0.015));
        assertThat(Estimate.ofRatios(faster, slower).high()).isLessThan(1);
    }

    @Test
    void printsNoRatioOfZeros() {
        assertThat(Report.ratio(Estimate.ofRatios(List.of(0.0), List.of(0.0)))).isEqualTo("–");
        assertThat(Report.ratio(Estimate.ofRatios(List.of(1.0), List.of(0.0)))).isEqualTo("–");
        assertThat(Report.ratio(Estimate.ofRatios(List.of(0.0, 1.0), List.of(0.0, 2.0))))
                .isEqualTo("0.50");
    }
}
