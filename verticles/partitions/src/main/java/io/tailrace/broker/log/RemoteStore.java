// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.log.TimestampedOffset;
import io.vertx.core.Future;
import java.util.Optional;

/** Reads the remote logs for the shards. Methods return at once, and futures complete on any thread, possibly very late. */
public interface RemoteStore {
    /** Returns batches of which one contains or follows the offset, which must lie within the log. */
    Future<RemoteBatches> read(PartitionKey partition, RemoteLog log, long offset);

    /** Returns the first record whose timestamp is at least {@code timestampMs}. */
    Future<Optional<TimestampedOffset>> search(PartitionKey partition, RemoteLog log, long timestampMs);
}
