// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.MissingRange;
import io.tailrace.cluster.bus.PartitionKey;
import java.util.Optional;

/** Tells the backup which records tiered storage has lost, of the partitions that this node leads. Thread-safe. */
@FunctionalInterface
public interface LostRecords {
    /** Returns the lost range that includes an offset. */
    Optional<MissingRange> at(PartitionKey partition, long offset);
}
