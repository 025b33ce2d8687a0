// SPDX-License-Identifier: Apache-2.0
/** WebSocket handshakes and sessions. Start reading at {@link io.tailrace.gateway.websocket.WebSocketSession}. */
@NullMarked
package io.tailrace.gateway.websocket;

import org.jspecify.annotations.NullMarked;
