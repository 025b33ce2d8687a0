// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.util.List;
import java.util.Optional;

/**
 * A broker or cluster under test.
 *
 * @param name the column heading
 * @param bootstrap the {@code host:port} of each broker, separated by commas
 * @param pids the local process ids, in the same order; if empty, CPU and memory are not measured
 * @param startCommand a shell command that starts the broker in the background and prints its pid last. It uses empty
 *     storage unless {@code KEEP} is 1. Empty if the bench cannot start the broker
 */
public record Target(String name, String bootstrap, List<Long> pids, Optional<String> startCommand) {

    public Target {
        pids = List.copyOf(pids);
    }

    /** Returns the first broker's process id, if it is known. */
    public Optional<Long> pid() {
        return pids.stream().findFirst();
    }

    /** Returns the number of bootstrap addresses. */
    public int nodes() {
        return bootstrap.split(",", -1).length;
    }

    /** Returns the combined usage of the processes, if they are known. */
    public Optional<ProcessStats> stats() {
        return pids.stream().map(ProcessStats::read).reduce(ProcessStats::plus);
    }
}
