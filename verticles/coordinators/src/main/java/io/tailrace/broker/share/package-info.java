// SPDX-License-Identifier: Apache-2.0
/**
 * The hosts of share groups. {@link io.tailrace.broker.share.SharePartitionsVerticle} runs the {@link io.tailrace.cluster.share.SharePartition}s of the
 * partitions that this node leads; {@link io.tailrace.broker.share.ShareStateVerticle} runs the coordinators that keep their state, which {@link
 * io.tailrace.broker.share.ShareStates} asks wherever they are.
 */
@NullMarked
package io.tailrace.broker.share;

import org.jspecify.annotations.NullMarked;
