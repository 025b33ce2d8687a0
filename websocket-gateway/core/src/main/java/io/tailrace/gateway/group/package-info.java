// SPDX-License-Identifier: Apache-2.0
/**
 * Browsers as members of consumer groups. {@link io.tailrace.gateway.group.MemberMachine} decides without I/O, and {@link
 * io.tailrace.gateway.group.GroupCoordinator} sends the requests. Objects belong to the event loop of their connection.
 */
@NullMarked
package io.tailrace.gateway.group;

import org.jspecify.annotations.NullMarked;
