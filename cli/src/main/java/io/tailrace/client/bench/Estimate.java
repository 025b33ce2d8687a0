// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The median of samples, with a confidence interval that assumes nothing about their distribution.
 *
 * <p>Each sample is below the true median with a probability of one half. So the number of samples below it is
 * binomial, and the interval lies between two order statistics. It assumes that the samples are independent.
 *
 * @param low the lower end of the 95 % interval, or the lowest sample if there is no interval
 * @param high the upper end, or the highest sample
 * @param count the number of samples; without any, the other values are NaN
 */
record Estimate(double median, double low, double high, int count) {

    private static final double TAIL_PROBABILITY = 0.025;

    static Estimate of(List<Double> samples) {
        double[] sorted = samples.stream().mapToDouble(it -> it).sorted().toArray();
        int count = sorted.length;
        if (count == 0) {
            return new Estimate(Double.NaN, Double.NaN, Double.NaN, 0);
        }
        int outside = Math.max(0, rank(count) - 1);
        double median = (sorted[(count - 1) / 2] + sorted[count / 2]) / 2;
        return new Estimate(median, sorted[outside], sorted[count - 1 - outside], count);
    }

    /** Estimates the ratio of samples with the same index. Pairs of two zeros have no ratio, and are skipped. */
    static Estimate ofRatios(List<Double> dividends, List<Double> divisors) {
        return of(IntStream.range(0, Math.min(dividends.size(), divisors.size()))
                .mapToObj(i -> dividends.get(i) / divisors.get(i))
                .filter(ratio -> !ratio.isNaN())
                .toList());
    }

    /** Returns true if there are enough samples for a 95 % interval, which takes six. */
    boolean hasInterval() {
        return rank(count) > 0;
    }

    /**
     * Returns the rank k for which the k-th lowest and the k-th highest sample bound the median's 95 % confidence
     * interval; 0 if there are too few samples.
     */
    private static int rank(int count) {
        // Logarithms, because 0.5 to the power of the count underflows in a long run.
        double logProbability = count * Math.log(0.5);
        double cumulative = Math.exp(logProbability);
        int rank = 0;
        while (cumulative <= TAIL_PROBABILITY) {
            logProbability += Math.log((double) (count - rank) / (rank + 1));
            cumulative += Math.exp(logProbability);
            rank++;
        }
        return rank;
    }
}
