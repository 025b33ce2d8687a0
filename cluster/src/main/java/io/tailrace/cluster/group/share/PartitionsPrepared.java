// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.group.AdminRequest;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.Set;

/**
 * Reports that the share coordinator has initialized these partitions, so they can be assigned. Answered with {@link AdminRequest.Done}.
 *
 * @param partitions omits those that failed; the next heartbeat returns them again
 */
public record PartitionsPrepared(String groupId, Set<PartitionId> partitions) implements GroupRequest {}
