// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.cluster.bus.PartitionKey;
import java.io.IOException;
import java.nio.ByteBuffer;

/** What tiered storage needs from the cluster's backup. Thread-safe. */
public interface BackupCopy {
    /** Receives whole batches. The buffer is valid only during the call. */
    @FunctionalInterface
    interface Visitor {
        /** Returns false to end the read. */
        boolean visit(ByteBuffer batches) throws IOException;
    }

    /** Returns the offset up to which the backup has a partition that this node leads; the maximum without a backup. */
    long copiedEnd(PartitionKey partition);

    /** Passes on the batches from an offset up to the first one that the backup lacks. It does blocking I/O. */
    void read(PartitionKey partition, long fromOffset, Visitor visitor) throws IOException;
}
