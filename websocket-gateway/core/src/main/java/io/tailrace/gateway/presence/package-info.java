// SPDX-License-Identifier: Apache-2.0
/**
 * Which subscribers are present, on all nodes. {@link io.tailrace.gateway.presence.Rooms} keeps the state without I/O; {@link io.tailrace.gateway.presence.Presence} shares it
 * with other nodes and with watchers.
 */
@NullMarked
package io.tailrace.gateway.presence;

import org.jspecify.annotations.NullMarked;
