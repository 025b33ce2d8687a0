// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

/** Reports to a shard that its log of a partition is corrupt and must be copied again. Answered at once. */
public record FoundCorrupt(PartitionKey partition) implements LogRequest<FoundCorrupt.Reply> {

    public record Reply() {
        public static final Reply DONE = new Reply();
    }
}
