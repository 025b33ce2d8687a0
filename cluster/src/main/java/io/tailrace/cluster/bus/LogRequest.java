// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

/**
 * A request to a log shard, which listens at {@link Addresses#log}.
 *
 * <p><b>Contract of the shard.</b> It answers each request exactly once, also when it stops, unless the process dies. Errors are
 * values in the reply, one per partition, in the order of the request. A request names only partitions of that shard
 * ({@link PartitionKey#shard}). A partition that the shard does not host gets {@code NOT_LEADER_OR_FOLLOWER} or
 * {@code UNKNOWN_TOPIC_ID}.
 *
 * <p><b>Order.</b> Requests of one sender are taken in the order sent; replies may overtake each other.
 *
 * <p><b>Deadlines</b> are milliseconds since the epoch, and the shard enforces them. A caller never stops waiting by itself,
 * because it would free buffers that the shard still reads.
 *
 * @param <R> the reply
 */
public sealed interface LogRequest<R>
        permits Append,
                CancelAppends,
                AlignMirrored,
                BeginVerification,
                Read,
                ReleaseRead,
                ListOffsets,
                FindEpochEnds,
                CompareLogs,
                ConfirmLeader,
                DeleteRecords,
                FollowerTurn,
                DescribePartitions,
                DescribeProducers,
                DescribeSegments,
                ReadForUpload,
                RecallRecords,
                FindCleanable,
                SwapInCleaned,
                FindWrittenEnd,
                FoundCorrupt,
                MoveLogs {}
