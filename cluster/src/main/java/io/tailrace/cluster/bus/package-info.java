// SPDX-License-Identifier: Apache-2.0
/**
 * Addresses and messages of the event bus, as plain data without Vert.x. Start reading at
 * {@link io.tailrace.cluster.bus.Addresses}, then {@link io.tailrace.cluster.bus.LogRequest}.
 *
 * <p>Every message is immutable, or its Javadoc says which side may change it and until when. One sealed family per address; each
 * request names the type of its reply. Inside a process the receiver gets the very instance that was sent.
 */
@NullMarked
package io.tailrace.cluster.bus;

import org.jspecify.annotations.NullMarked;
