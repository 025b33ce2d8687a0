// SPDX-License-Identifier: Apache-2.0
/**
 * Typed requests over Vert.x's event bus. Start reading at {@link io.tailrace.broker.bus.Bus}.
 *
 * <p>{@link io.tailrace.broker.bus.Bus} is thread-safe, and its futures complete on the caller's context. {@link
 * io.tailrace.broker.bus.Call.Replies} is confined to the thread of one shard.
 */
@NullMarked
package io.tailrace.broker.bus;

import org.jspecify.annotations.NullMarked;
