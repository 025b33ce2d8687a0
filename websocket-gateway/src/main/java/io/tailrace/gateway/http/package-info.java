// SPDX-License-Identifier: Apache-2.0
/**
 * The HTTP server: WebSocket sessions, server-sent events and plain requests. Start reading at {@link io.tailrace.gateway.http.HttpSite} and
 * {@link io.tailrace.gateway.http.WebSocketSession}.
 *
 * <p>Objects belong to the event loop of their verticle. All client input is untrusted, and no client can make the server use unbounded
 * memory.
 */
@NullMarked
package io.tailrace.gateway.http;

import org.jspecify.annotations.NullMarked;
