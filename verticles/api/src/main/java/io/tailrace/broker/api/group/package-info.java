// SPDX-License-Identifier: Apache-2.0
/**
 * The APIs of classic and consumer groups: finding the coordinator, membership, committed offsets and administration.
 * Start reading at {@link io.tailrace.broker.api.group.ConsumerGroupHeartbeatApi}.
 */
@NullMarked
package io.tailrace.broker.api.group;

import org.jspecify.annotations.NullMarked;
