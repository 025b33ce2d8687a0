// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;

/**
 * A change that a partition's leader makes to the metadata of its tiered records ({@link RemoteLog}). Applying a change
 * twice has no further effect.
 */
public sealed interface RemoteChange {
    /** Raises the partition's log start offset. Creates the remote log if there is none. */
    record Trim(long offset) implements RemoteChange {}

    /**
     * Appends an object that the leader has uploaded to the remote store and verified.
     *
     * @param generation the {@link RemoteLog#generation}, which names the folder that holds the object
     * @param siblings the preceding entries of the remote log that are merged with this object into one entry; the
     *     object's index lists them
     * @param lastEpoch the leader epoch of the object's last batch
     */
    record Add(long generation, RemoteSpan object, List<RemoteSpan> siblings, int lastEpoch) implements RemoteChange {}

    /**
     * Expands the oldest entry of the remote log, which summarizes many uploaded objects, into the smaller entries that
     * it was merged from. Retention can then delete them one by one.
     */
    record Split(List<RemoteSpan> members) implements RemoteChange {}
}
