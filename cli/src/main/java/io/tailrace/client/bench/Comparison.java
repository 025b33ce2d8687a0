// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The samples of one or two targets. The reported value of a measure is the median of its samples. */
public final class Comparison {

    private final List<Target> targets;
    private final Map<String, Row> rows = new LinkedHashMap<>();

    Comparison(List<Target> targets) {
        this.targets = List.copyOf(targets);
    }

    /** One measure: the unit, and the samples of each target in the order of the targets. */
    record Row(String unit, List<List<Double>> samples) {

        double median(int target) {
            double[] sorted =
                    samples.get(target).stream().mapToDouble(d -> d).sorted().toArray();
            if (sorted.length == 0) {
                return Double.NaN;
            }
            int middle = sorted.length / 2;
            return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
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

    Map<String, Row> rows() {
        return rows;
    }

    void add(int target, List<Measure> measures) {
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
