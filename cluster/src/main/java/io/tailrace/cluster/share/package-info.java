// SPDX-License-Identifier: Apache-2.0
/**
 * The state of share groups (KIP-932) in one partition. {@link io.tailrace.cluster.share.SharePartition} assigns records to
 * members, and {@link io.tailrace.cluster.share.ShareStateMachine} saves that on a partition of {@code __share_group_state}.
 *
 * <p>Pure; the objects of one partition belong to one thread. The members of share groups are in {@code cluster.group.share}.
 */
@NullMarked
package io.tailrace.cluster.share;

import org.jspecify.annotations.NullMarked;
