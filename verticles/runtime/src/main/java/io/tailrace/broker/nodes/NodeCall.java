// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.tailrace.cluster.access.Caller;
import io.tailrace.cluster.access.LoginKind;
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
 * The requests that one node's gateway sends to another node, and their responses. Timeouts are durations, because the
 * clocks of nodes differ. The sender authorises access to records; {@link AskApi} carries the user's identity for all
 * other access.
 */
public sealed interface NodeCall {

    /**
     * Reads committed records of a partition that the node leads or follows.
     *
     * @param lastFetchedEpoch see {@link Read.Part}
     * @param maxBytes the first batch may exceed this limit
     * @param waitMs how long to wait if there is no record
     * @param isChecked see {@link Read}
     * @param fromAnyReplica see {@link Read}
     */
    record ReadAt(
            PartitionKey partition,
            long offset,
            int lastFetchedEpoch,
            int maxBytes,
            long waitMs,
            boolean isChecked,
            boolean fromAnyReplica)
            implements NodeCall {}

    /**
     * The response to {@link ReadAt}; see {@link Read.Result}.
     *
     * @param records whole batches; read-only
     * @param baseOffset the offset of the first batch
     */
    record Found(
            Errors error,
            ByteBuffer records,
            long baseOffset,
            long highWatermark,
            long lastStableOffset,
            long logStartOffset,
            List<Read.AbortedTransaction> aborted,
            Optional<Read.Divergence> diverging,
            boolean isEndUnknown)
            implements NodeCall {}

    /**
     * Looks up an offset among the committed records; see {@link io.tailrace.cluster.bus.ListOffsets}.
     *
     * @param sender if present, the response covers uncommitted records too, and no earlier leader's {@link Write} can
     *     follow it
     */
    record Locate(PartitionKey partition, long timestamp, Optional<LeaderClaim> sender) implements NodeCall {}

    record Located(Errors error, long timestamp, long offset, int leaderEpoch) implements NodeCall {}

    /**
     * Appends a client's batch with {@code acks=all}.
     *
     * @param sender if present, the node rejects the batch unless this leadership is current
     */
    record Write(PartitionKey partition, ByteBuffer batch, long waitMs, Optional<LeaderClaim> sender)
            implements NodeCall {}

    /** @param message the error's description, or empty */
    record Written(Errors error, long baseOffset, String message) implements NodeCall {}

    /** Lists the node's log directories and partitions. */
    record Describe() implements NodeCall {}

    record Described(List<DescribePartitions.Directory> directories, List<DescribePartitions.Partition> partitions)
            implements NodeCall {}

    /**
     * Calls a Kafka API on behalf of a user.
     *
     * @param request in Kafka's encoding, without a header
     * @param groups the user's groups, which ACLs may name
     * @param clientId the user's {@code client.id}; empty if there is none
     * @param login the {@linkplain LoginKind#text kind of login}
     */
    record AskApi(
            String principalType,
            String principalName,
            String host,
            short apiKey,
            short version,
            ByteBuffer request,
            List<String> groups,
            String clientId,
            String login,
            String endUser,
            boolean isNameAmbiguous)
            implements NodeCall {

        static AskApi of(Caller caller, String host, String clientId, short apiKey, short version, ByteBuffer request) {
            return new AskApi(
                    caller.getPrincipalType(),
                    caller.getName(),
                    host,
                    apiKey,
                    version,
                    request,
                    caller.groups(),
                    clientId,
                    caller.login().text(),
                    caller.endUser(),
                    caller.isNameAmbiguous());
        }

        Caller caller() {
            LoginKind kind = LoginKind.parse(login).orElse(LoginKind.UNKNOWN);
            return new Caller(principalType, principalName, kind, groups, endUser, isNameAmbiguous);
        }
    }

    /** @param response in Kafka's encoding, without a header */
    record Answered(ByteBuffer response) implements NodeCall {}

    /** Lists the records that members of a share group have acquired in the partitions that the node leads. */
    record ListLocks(String groupId) implements NodeCall {}

    record Locks(List<ShareCall.PartitionLock> locks) implements NodeCall {}

    /** The request has failed. The receiving node has logged the cause. */
    record Failed(String reason) implements NodeCall {}
}
