// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.LeaderClaim;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ShareCall;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/**
 * The requests that one node's gateway sends to another node, and their responses. Timeouts are durations, because the clocks of
 * nodes differ. The sender authorises access to records; {@link AskApi} carries the user's identity for all else.
 */
public sealed interface NodeCall {

    /**
     * Committed records of a partition that the node leads.
     *
     * @param lastFetchedEpoch as in {@link Read.Part}
     * @param maxBytes the first batch comes whole
     * @param waitMs for a record, if there is none
     */
    record ReadAt(PartitionKey partition, long offset, int lastFetchedEpoch, int maxBytes, long waitMs)
            implements NodeCall {}

    /**
     * The answer to {@link ReadAt}; as {@link Read.Result}.
     *
     * @param records whole batches; read-only
     * @param baseOffset of the first batch
     */
    record Found(
            Errors error,
            ByteBuffer records,
            long baseOffset,
            long highWatermark,
            long lastStableOffset,
            long logStartOffset,
            List<Read.AbortedTransaction> aborted,
            Optional<Read.Divergence> diverging)
            implements NodeCall {}

    /**
     * As {@link io.tailrace.cluster.bus.ListOffsets}, of committed records.
     *
     * @param sender if present, the response covers uncommitted records too, and no earlier leader's {@link Write} can follow it
     */
    record Locate(PartitionKey partition, long timestamp, Optional<LeaderClaim> sender) implements NodeCall {}

    record Located(Errors error, long timestamp, long offset, int leaderEpoch) implements NodeCall {}

    /**
     * A batch of a client, for all in-sync replicas.
     *
     * @param sender if present, the node rejects the batch unless this leadership is current
     */
    record Write(PartitionKey partition, ByteBuffer batch, long waitMs, Optional<LeaderClaim> sender)
            implements NodeCall {}

    /** @param message for people; empty without one */
    record Written(Errors error, long baseOffset, String message) implements NodeCall {}

    /** What the node holds on its disks. */
    record Describe() implements NodeCall {}

    record Described(List<DescribePartitions.Directory> directories, List<DescribePartitions.Partition> partitions)
            implements NodeCall {}

    /**
     * One of Kafka's APIs, on behalf of a visitor.
     *
     * @param request in Kafka's own encoding, without a header
     * @param groups of the visitor, for which there may be rules
     * @param clientId as Kafka's clients name themselves; empty for none, and from nodes of an earlier release
     */
    record AskApi(
            String principalType,
            String principalName,
            String host,
            short apiKey,
            short version,
            ByteBuffer request,
            List<String> groups,
            String clientId)
            implements NodeCall {}

    /** @param response in Kafka's own encoding, without a header */
    record Answered(ByteBuffer response) implements NodeCall {}

    /** What members of a share group have of the partitions that the node leads. */
    record ListLocks(String groupId) implements NodeCall {}

    record Locks(List<ShareCall.PartitionLock> locks) implements NodeCall {}

    /** There is no answer; the log of the node says why. */
    record Failed(String reason) implements NodeCall {}
}
