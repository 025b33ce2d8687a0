// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.util.List;

/**
 * One value that a workload measured.
 *
 * @param name a stable, dotted name such as {@code produce.1k.cpu_s_per_gb}
 */
public record Measure(String name, double value, String unit) {

    /** Returns the measures of a workload's first round, so that {@code quiet.ack.p50} becomes {@code quiet.first.ack.p50}. */
    public static List<Measure> ofFirstRound(String workload, List<Measure> measures) {
        return measures.stream()
                .filter(it -> it.name().startsWith(workload + "."))
                .map(it -> new Measure(
                        workload + ".first" + it.name().substring(workload.length()), it.value(), it.unit()))
                .toList();
    }
}
