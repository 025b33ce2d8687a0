// SPDX-License-Identifier: Apache-2.0
/**
 * Hosts the group coordinator. One {@link io.tailrace.broker.group.GroupCoordinatorVerticle} per shard runs the
 * machines of the {@code __consumer_offsets} partitions that this node leads. API handlers reach them through {@link
 * io.tailrace.broker.group.GroupCoordinators}.
 *
 * <p><b>Threads.</b> A shard's state is confined to its event loop. {@code GroupCoordinators} is thread-safe.
 */
@NullMarked
package io.tailrace.broker.group;

import org.jspecify.annotations.NullMarked;
