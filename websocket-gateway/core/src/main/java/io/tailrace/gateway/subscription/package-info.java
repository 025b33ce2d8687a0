// SPDX-License-Identifier: Apache-2.0
/**
 * Runs subscriptions: it performs the effects of their state machines. Start reading at {@link io.tailrace.gateway.subscription.SubscriptionHost}.
 *
 * <p>Objects belong to the event loop that created them.
 */
@NullMarked
package io.tailrace.gateway.subscription;

import org.jspecify.annotations.NullMarked;
