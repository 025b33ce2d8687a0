// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.protocol.FrameLimits;

/**
 * Limits on the size of requests and on their number in flight.
 *
 * @param beforeAuthentication limits of a frame before the client has logged in
 * @param afterAuthentication limits of a frame after that ({@code socket.request.max.bytes})
 * @param inFlightCount the maximum number of requests in flight on one connection; at least 1
 * @param queuedResponseBytes a connection starts no request while its unsent responses exceed this size
 */
public record RequestLimits(
        FrameLimits beforeAuthentication, FrameLimits afterAuthentication, int inFlightCount, int queuedResponseBytes) {

    /**
     * Returns limits of 64 requests in flight and 1 MiB of responses. That keeps a socket busy, and is affordable for
     * all connections.
     */
    public static RequestLimits defaults() {
        return new RequestLimits(FrameLimits.beforeAuthentication(), FrameLimits.afterAuthentication(), 64, 1 << 20);
    }
}
