// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.compaction.ClaimedPlan;
import java.util.Optional;

/**
 * Asks a shard for the log that needs compaction most. The shard reserves the returned log for the log cleaner, which
 * is free not to compact it.
 */
public record FindCleanable() implements LogRequest<FindCleanable.Reply> {

    public record Reply(Optional<Candidate> candidate) {}

    public record Candidate(PartitionKey partition, ClaimedPlan claimed) {}
}
