// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.broker.request.RequestContext;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Enforces quotas as in KIP-219. The response leaves at once with the throttle time, and the connection is not read for that
 * long.
 */
@FunctionalInterface
public interface RequestThrottle {

    /**
     * Returns how long the connection is not read after this response, in milliseconds, or 0. It also sets that time in
     * {@code response} if the version has the field. Producers with acks=0 are throttled too.
     */
    int throttleMs(RequestContext context, ApiKeys api, ApiMessage response, Work work);

    /**
     * The cost of a request.
     *
     * @param requestBytes the size of its frame
     * @param loopNanos the time that the event loop spent on it
     */
    record Work(int requestBytes, long loopNanos) {}

    /** Returns a throttle that enforces no quota. */
    static RequestThrottle none() {
        return (context, api, response, work) -> 0;
    }
}
