// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/** Gives access to the newest {@link ClusterImage} that this node has applied. Thread-safe. */
public interface MetadataView {

    /** Returns the newest image; never null, empty before the first record. One volatile read. */
    ClusterImage image();

    /**
     * Calls back after each new image, in order, on the thread that applied it; the listener must hand over to its own
     * context and return.
     */
    void onChange(Consumer<ClusterImage> listener);

    /** Returns the lease together with the metadata that it covers. */
    default Standing standing() {
        // The lease is read first, because the node applies the metadata of a renewal before that renewal.
        Lease lease = lease();
        return new Standing(image(), lease);
    }

    /** Returns the state of this node's lease. Only {@link #standing} calls this. */
    default Lease lease() {
        return Lease.HELD;
    }

    /** See {@link io.tailrace.cluster.liveness.DiskLatency#recentStallMs}. */
    default long recentStallMs() {
        return 0;
    }

    /** Reports that a node has not responded to a request, so that this node tests the link to it. */
    default void requestFailed(int nodeId) {}

    /** Returns the progress of replica moves that the controller reported last, or empty if no replica has to move. */
    default Optional<MoveProgress> moves() {
        return Optional.empty();
    }

    /** Returns the ids of the metadata log's voters, as this node knows them. */
    default List<Integer> voters() {
        return List.of();
    }

    /**
     * Returns true if the topic was deleted while this node was starting. The log shards may never have seen an image
     * with that topic, and so cannot detect the deletion by comparing images.
     */
    default boolean wasDeletedAtStart(Uuid topicId, String name) {
        return false;
    }
}
