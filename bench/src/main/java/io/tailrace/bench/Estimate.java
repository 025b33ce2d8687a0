// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The median of samples, with a 95 % confidence interval that assumes only that the samples are independent.
 *
 * <p>Each sample lies below the true median with probability one half, so the number of samples below it is binomially
 * distributed. That determines which two of the sorted samples bound the interval.
 *
 * @param low the lower end of the interval, or the lowest sample if there are too few samples for an interval
 * @param high the upper end of the interval, or the highest sample
 * @param count the number of samples; if it is 0, the other values are NaN
 */
public record Estimate(double median, double low, double high, int count) {

    private static final double TAIL_PROBABILITY = 0.025;

    public static Estimate of(List<Double> samples) {
        double[] sorted = samples.stream().mapToDouble(it -> it).sorted().toArray();
        int count = sorted.length;
        if (count == 0) {
            return new Estimate(Double.NaN, Double.NaN, Double.NaN, 0);
        }
        int outside = Math.max(0, rank(count) - 1);
        double median = (sorted[(count - 1) / 2] + sorted[count / 2]) / 2;
        return new Estimate(median, sorted[outside], sorted[count - 1 - outside], count);
    }

    /**
     * Divides each dividend by the divisor with the same index, and estimates the median of these ratios. Skips 0/0.
     */
    static Estimate ofRatios(List<Double> dividends, List<Double> divisors) {
        return of(IntStream.range(0, Math.min(dividends.size(), divisors.size()))
                .mapToObj(i -> dividends.get(i) / divisors.get(i))
                .filter(ratio -> !ratio.isNaN())
                .toList());
    }

    /** Returns true if there are enough samples, at least six, for a 95 % confidence interval. */
    boolean hasInterval() {
        return rank(count) > 0;
    }

    /**
     * Returns the rank k for which the k-th lowest and the k-th highest sample bound the median's 95 % confidence
     * interval; 0 if there are too few samples.
     */
    private static int rank(int count) {
        // Compute with logarithms, because 0.5 to the power of count underflows when there are many samples.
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
