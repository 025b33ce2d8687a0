// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;

/** A leader's change of a {@link RemoteLog}. Repeating one has no further effect. */
public sealed interface RemoteChange {
    /** Raises the partition's log start offset. Creates the remote log if there is none. */
    record Trim(long offset) implements RemoteChange {}

    /**
     * Adds a verified object.
     *
     * @param generation that of the folder which has the object
     * @param siblings the spans that the object lists in its index
     * @param lastEpoch the leader epoch of its last batch
     */
    record Add(long generation, RemoteSpan object, List<RemoteSpan> siblings, int lastEpoch) implements RemoteChange {}

    /** Replaces the first span with its members. */
    record Split(List<RemoteSpan> members) implements RemoteChange {}
}
