// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

/**
 * A task of a Kafka Streams application: one partition of all topics that a subtopology reads, and the state that is
 * built from them.
 *
 * @param subtopology by the id that the application gave it
 */
record TaskId(String subtopology, int partition) implements Comparable<TaskId> {

    @Override
    public int compareTo(TaskId other) {
        int bySubtopology = subtopology.compareTo(other.subtopology);
        return bySubtopology != 0 ? bySubtopology : Integer.compare(partition, other.partition);
    }

    @Override
    public String toString() {
        return subtopology + "_" + partition;
    }
}
