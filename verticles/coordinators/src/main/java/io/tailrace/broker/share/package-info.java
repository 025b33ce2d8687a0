// SPDX-License-Identifier: Apache-2.0
/**
 * Hosts share groups. {@link io.tailrace.broker.share.SharePartitionsVerticle} runs the {@link
 * io.tailrace.cluster.share.SharePartition}s of the partitions that this node leads. {@link
 * io.tailrace.broker.share.ShareStateVerticle} runs the coordinators that store their state, and {@link
 * io.tailrace.broker.share.ShareStates} reaches those on any node.
 */
@NullMarked
package io.tailrace.broker.share;

import org.jspecify.annotations.NullMarked;
