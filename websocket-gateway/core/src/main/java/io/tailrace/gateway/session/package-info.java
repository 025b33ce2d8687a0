// SPDX-License-Identifier: Apache-2.0
/**
 * The state machines of subscriptions and publish sessions, without sockets, clocks or futures. Start reading at {@link
 * io.tailrace.gateway.session.SubscriptionMachine}.
 *
 * <p>The package does not use Vert.x. Unless its class says otherwise, an object belongs to the event loop of its connection. Records are
 * immutable.
 */
@NullMarked
package io.tailrace.gateway.session;

import org.jspecify.annotations.NullMarked;
