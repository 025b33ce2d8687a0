// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.compaction.ClaimedPlan;
import java.util.Optional;
import java.util.Set;

/**
 * Asks for the log of a shard that needs compaction most. The returned log is claimed; an unused claim does no harm.
 *
 * @param except the logs to skip
 */
public record FindCleanable(Set<PartitionKey> except) implements LogRequest<FindCleanable.Reply> {

    public FindCleanable {
        except = Set.copyOf(except);
    }

    public record Reply(Optional<Candidate> candidate) {}

    public record Candidate(PartitionKey partition, ClaimedPlan claimed) {}
}
