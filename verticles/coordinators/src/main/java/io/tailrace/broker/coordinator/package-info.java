// SPDX-License-Identifier: Apache-2.0
/**
 * Hosts coordinators of any kind. {@link io.tailrace.broker.coordinator.CoordinatorHost} runs a machine for each
 * partition of a coordinator topic that this node leads. It loads the machine's log, writes its records and runs its
 * timers.
 *
 * <p>Each object is confined to the context of the verticle that created it.
 */
@NullMarked
package io.tailrace.broker.coordinator;

import org.jspecify.annotations.NullMarked;
