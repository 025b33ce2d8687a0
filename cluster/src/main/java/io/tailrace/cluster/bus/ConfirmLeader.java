// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

/** Asks a shard whether this node leads a partition, and no successor had committed a record when the request was sent. */
public record ConfirmLeader(PartitionKey partition) implements LogRequest<Boolean> {}
