// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** Moves logs to other log directories of the node (KIP-113). Answered at once; {@link DescribePartitions} shows the progress. */
public record MoveLogs(List<Part> parts) implements LogRequest<MoveLogs.Reply> {

    /** @param directory path of the log directory */
    public record Part(PartitionKey partition, String directory) {}

    /**
     * One result per part, in order. REPLICA_NOT_AVAILABLE means that the replica is not here yet, and will be created
     * in that directory.
     */
    public record Reply(List<Errors> results) {}
}
