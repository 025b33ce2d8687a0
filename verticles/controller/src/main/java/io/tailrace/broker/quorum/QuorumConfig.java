// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import io.tailrace.cluster.liveness.Timeouts;
import java.nio.file.Path;
import java.util.List;

/**
 * The settings of a node's metadata log.
 *
 * @param dir the log's directory; created if missing
 * @param clusterId a log of another cluster in the folder is refused
 * @param self this node
 * @param voters the voters of a new log: this node alone, or none if it waits to be admitted. Once the log exists, it
 *     has its own list
 * @param snapshotBytes a snapshot is taken after this many bytes of entries
 * @param silenceMs the minimum election timeout; a leader sends two heartbeats in this time
 */
public record QuorumConfig(
        Path dir, String clusterId, Voter self, List<Voter> voters, long snapshotBytes, int silenceMs) {

    /**
     * The default election timeout, as Kafka's {@code controller.quorum.fetch.timeout.ms}. It matters only if the
     * leader hangs or its machine is lost; {@link LostLeader} notices an ended process at once.
     */
    static final int SILENCE_MS = Timeouts.DEFAULT.electionMs();

    public QuorumConfig {
        voters = List.copyOf(voters);
        if (!voters.isEmpty() && !voters.contains(self)) {
            throw new IllegalArgumentException(self + " is not among the voters " + voters);
        }
    }

    /** Returns the settings of a single node. */
    public static QuorumConfig single(Path dir, String clusterId, Voter self, long snapshotBytes) {
        return new QuorumConfig(dir, clusterId, self, List.of(self), snapshotBytes, SILENCE_MS);
    }

    /** Returns the settings of a node that joins existing voters. */
    public static QuorumConfig joining(Path dir, String clusterId, Voter self, long snapshotBytes) {
        return new QuorumConfig(dir, clusterId, self, List.of(), snapshotBytes, SILENCE_MS);
    }

    /** Returns a copy whose election timeout follows from these timeouts. */
    public QuorumConfig with(Timeouts timeouts) {
        return new QuorumConfig(dir, clusterId, self, voters, snapshotBytes, timeouts.electionMs());
    }

    /**
     * A voter.
     *
     * @param directoryId the id of its data directory. A node that lost its disk returns with a new id and counts as a
     *     new voter, because Raft forbids voting twice in one term
     * @param address the {@code host:port} at which other voters reach it; unused for a single voter
     */
    public record Voter(int nodeId, String directoryId, String address) {

        String peerId() {
            return nodeId + "_" + directoryId;
        }

        static String directoryIdOf(String peerId) {
            return peerId.substring(peerId.indexOf('_') + 1);
        }

        static int nodeIdOf(String peerId) {
            return Integer.parseInt(peerId.substring(0, peerId.indexOf('_')));
        }
    }
}
