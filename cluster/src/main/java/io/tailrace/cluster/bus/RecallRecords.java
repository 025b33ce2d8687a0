// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.LogPrefix;
import org.jspecify.annotations.Nullable;

/**
 * Asks any replica of a recalled topic what its log still lacks.
 *
 * @param downloaded records to put before the log first. They are ignored if the log has changed meanwhile
 */
public record RecallRecords(PartitionKey partition, @Nullable LogPrefix downloaded)
        implements LogRequest<RecallRecords.Reply> {
    /** The state of the replica. */
    public sealed interface Reply {}

    /** The log has all records durably, and keeps them when tiering ends. */
    public record Complete() implements Reply {}

    /** The log lacks records of the remote store; {@code next} takes the newest of them. */
    public record Lacking(LogPrefix next) implements Reply {}

    /** @param needsOperator false if the obstacle passes by itself */
    public record Waiting(String reason, boolean needsOperator) implements Reply {}
}
