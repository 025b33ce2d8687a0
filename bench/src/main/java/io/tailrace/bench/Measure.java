// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

/**
 * One value that a workload measured.
 *
 * @param name a stable, dotted name such as {@code produce.1k.cpu_s_per_gb}
 */
public record Measure(String name, double value, String unit) {}
