// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The samples of all targets. Samples with the same index are from the same round. */
public final class Comparison {

    private final List<Target> targets;
    private final Map<String, Row> rows = new LinkedHashMap<>();

    public Comparison(List<Target> targets) {
        this.targets = List.copyOf(targets);
    }

    /** The indexes of two targets to compare. */
    record Ratio(int dividend, int divisor) {}

    /** The samples of one measure: for each target, in the order of the targets, its value in each round. */
    record Row(String unit, List<List<Double>> samples) {

        Estimate estimate(int target) {
            return Estimate.of(samples.get(target));
        }

        double median(int target) {
            return estimate(target).median();
        }

        /**
         * Returns the median, over the rounds, of the first target's value divided by the given target's value in the
         * same round.
         */
        Estimate pairedRatio(int target) {
            return pairedRatio(new Ratio(0, target));
        }

        Estimate pairedRatio(Ratio of) {
            return Estimate.ofRatios(samples.get(of.dividend()), samples.get(of.divisor()));
        }

        double lowest(int target) {
            return samples.get(target).stream().mapToDouble(d -> d).min().orElse(Double.NaN);
        }

        double highest(int target) {
            return samples.get(target).stream().mapToDouble(d -> d).max().orElse(Double.NaN);
        }

        /** Returns the first target's median divided by the second's. */
        double ratio() {
            return median(0) / median(1);
        }
    }

    List<Target> targets() {
        return targets;
    }

    /** Returns the ratios of the first target to all others, and then those of its variants to the peers. */
    List<Ratio> ratios() {
        List<Ratio> ratios = new ArrayList<>();
        for (int dividend = 0; dividend < targets.size(); dividend++) {
            for (int divisor = 1; divisor < targets.size(); divisor++) {
                if (dividend == 0
                        || (targets.get(dividend).isVariant()
                                && !targets.get(divisor).isVariant())) {
                    ratios.add(new Ratio(dividend, divisor));
                }
            }
        }
        return ratios;
    }

    Map<String, Row> rows() {
        return rows;
    }

    public void add(int target, List<Measure> measures) {
        for (Measure measure : measures) {
            rows.computeIfAbsent(measure.name(), name -> emptyRow(measure.unit()))
                    .samples()
                    .get(target)
                    .add(measure.value());
        }
    }

    private Row emptyRow(String unit) {
        List<List<Double>> samples = new ArrayList<>();
        targets.forEach(target -> samples.add(new ArrayList<>()));
        return new Row(unit, samples);
    }

    @Override
    public String toString() {
        return Arrays.toString(targets.toArray()) + rows;
    }
}
