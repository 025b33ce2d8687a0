// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import io.tailrace.bench.Estimate;
import java.util.List;
import java.util.function.Function;

/**
 * What the timed part of a trial took. CPU time leaves out the JIT compilers of the node and of the bench's own process,
 * but includes those of a command.
 *
 * @param nodeMib the highest resident memory of the node
 * @param clientMib that of the client's largest process, or 0 if the client is a library in the bench's process
 */
record Usage(double seconds, double nodeCpuS, double clientCpuS, double nodeMib, double clientMib) {

    static final Usage NONE = new Usage(0, 0, 0, 0, 0);

    /** Returns the median of each figure. */
    static Usage median(List<Usage> trials) {
        return new Usage(
                median(trials, Usage::seconds),
                median(trials, Usage::nodeCpuS),
                median(trials, Usage::clientCpuS),
                median(trials, Usage::nodeMib),
                median(trials, Usage::clientMib));
    }

    private static double median(List<Usage> trials, Function<Usage, Double> figure) {
        return Estimate.of(trials.stream().map(figure).toList()).median();
    }

    /** Noise can make a difference negative, which counts as nothing. */
    Usage minus(Usage other) {
        return new Usage(
                Math.max(0, seconds - other.seconds),
                Math.max(0, nodeCpuS - other.nodeCpuS),
                Math.max(0, clientCpuS - other.clientCpuS),
                Math.max(0, nodeMib - other.nodeMib),
                Math.max(0, clientMib - other.clientMib));
    }

    double cpuS() {
        return nodeCpuS + clientCpuS;
    }

    double mib() {
        return nodeMib + clientMib;
    }
}
