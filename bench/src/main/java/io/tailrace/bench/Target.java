// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A broker or cluster under test.
 *
 * @param name the broker's name in the report
 * @param bootstrap the {@code host:port} of each broker, separated by commas
 * @param pids the local process ids, in the same order; if empty, CPU and memory are not measured
 * @param startCommand a shell command that starts the broker in the background and prints its pid last. It must use
 *     empty storage unless the environment variable {@code KEEP} is 1. Empty if the bench cannot start the broker
 * @param clientSettings settings that every client needs, such as those for TLS
 * @param folders the folders that contain the nodes' data, if they are known
 * @param isVariant true for this build in another setup, such as with Kafka's promise. It gets ratios of its own
 * @param members each node with its own start command, if the bench has prepared the nodes
 */
public record Target(
        String name,
        String bootstrap,
        List<Long> pids,
        Optional<String> startCommand,
        Map<String, String> clientSettings,
        List<Path> folders,
        boolean isVariant,
        List<Target> members) {

    public Target {
        pids = List.copyOf(pids);
        clientSettings = Map.copyOf(clientSettings);
        folders = List.copyOf(folders);
    }

    public Target(String name, String bootstrap, List<Long> pids, Optional<String> startCommand) {
        this(name, bootstrap, pids, startCommand, Map.of(), List.of(), false, List.of());
    }

    Target withPids(List<Long> started) {
        return new Target(name, bootstrap, started, startCommand, clientSettings, folders, isVariant, members);
    }

    /**
     * Returns the replication factor for workloads that adapt to the cluster's size: one replica per node, at most
     * three.
     */
    int replicas() {
        return Math.min(3, nodes());
    }

    /** Returns the first broker's process id, if it is known. */
    public Optional<Long> pid() {
        return pids.stream().findFirst();
    }

    /** Returns the number of nodes, which is taken from the number of bootstrap addresses. */
    public int nodes() {
        return bootstrap.split(",", -1).length;
    }

    /** Throws if a broker's process has ended. The clients would notice that only after their timeouts. */
    void checkAlive() throws IOException {
        for (long pid : pids) {
            if (ProcessHandle.of(pid).isEmpty()) {
                throw new IOException("process " + pid + " of " + name + " has ended");
            }
        }
    }

    /** Returns the combined resource usage of all broker processes, or empty if their process ids are unknown. */
    public Optional<ProcessStats> stats() {
        return pids.stream().map(ProcessStats::read).reduce(ProcessStats::plus);
    }
}
