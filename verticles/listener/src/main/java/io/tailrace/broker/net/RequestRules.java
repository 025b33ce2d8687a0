// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.protocol.FrameLimits;

/**
 * Limits on the size of requests and on their number in flight.
 *
 * @param beforeAuthentication limits of a frame before the client has logged in
 * @param afterAuthentication limits of a frame after that ({@code socket.request.max.bytes})
 * @param inFlightCount requests of one connection that may be in hand at once, at least 1
 * @param queuedResponseBytes responses not yet taken by the socket, per connection, beyond which no further request is started
 */
public record RequestRules(
        FrameLimits beforeAuthentication, FrameLimits afterAuthentication, int inFlightCount, int queuedResponseBytes) {

    /** 64 in flight and 1 MiB of responses: enough to keep a socket busy, little enough to multiply by all connections. */
    public static RequestRules defaults() {
        return new RequestRules(FrameLimits.beforeAuthentication(), FrameLimits.afterAuthentication(), 64, 1 << 20);
    }
}
