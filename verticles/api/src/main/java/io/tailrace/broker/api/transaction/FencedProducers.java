// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.transaction;

import org.apache.kafka.common.protocol.Errors;

/** Chooses the error code for a fenced producer (KIP-588). */
final class FencedProducers {

    private FencedProducers() {}

    /**
     * @param knows true if the request's version has PRODUCER_FENCED; older clients get INVALID_PRODUCER_EPOCH
     */
    static Errors errorFor(Errors error, boolean knows) {
        return error == Errors.PRODUCER_FENCED && !knows ? Errors.INVALID_PRODUCER_EPOCH : error;
    }
}
