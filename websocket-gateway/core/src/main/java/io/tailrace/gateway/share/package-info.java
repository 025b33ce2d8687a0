// SPDX-License-Identifier: Apache-2.0
/**
 * Share groups (KIP-932) for browser clients. {@link io.tailrace.gateway.share.ShareSubscription} is one member that
 * reads one topic, through the same APIs as Kafka's consumers.
 */
@NullMarked
package io.tailrace.gateway.share;

import org.jspecify.annotations.NullMarked;
