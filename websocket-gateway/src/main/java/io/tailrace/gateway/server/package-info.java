// SPDX-License-Identifier: Apache-2.0
/**
 * The HTTP server of one event loop, which passes each request to the routes or to the WebSocket handshake.
 *
 * <p>Objects belong to the event loop of their verticle. All client input is untrusted, and no client can make the server use unbounded
 * memory.
 */
@NullMarked
package io.tailrace.gateway.server;

import org.jspecify.annotations.NullMarked;
