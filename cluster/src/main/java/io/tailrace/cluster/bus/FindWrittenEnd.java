// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.scrub.WrittenEnd;

/** Asks a shard how far a scrub may read its log of a partition, in any role. Answered at once, without loading the log. */
public record FindWrittenEnd(PartitionKey partition) implements LogRequest<FindWrittenEnd.Reply> {

    public record Reply(WrittenEnd end) {}
}
