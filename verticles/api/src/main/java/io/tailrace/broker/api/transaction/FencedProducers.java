// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import org.apache.kafka.common.protocol.Errors;

/** How a producer hears that another has taken its place (KIP-588). */
final class FencedProducers {

    private FencedProducers() {}

    /** @param knows whether the version of the request has PRODUCER_FENCED; older clients know the stale epoch only */
    static Errors errorFor(Errors error, boolean knows) {
        return error == Errors.PRODUCER_FENCED && !knows ? Errors.INVALID_PRODUCER_EPOCH : error;
    }
}
