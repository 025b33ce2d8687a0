// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.schemas;

import io.tailrace.schemas.registry.RegistryError;
import io.tailrace.schemas.registry.RegistryResponse;

/**
 * The leader's reply to a change. It travels between nodes, so new components go at the end.
 *
 * @param endOffset the response is true of the records before it
 * @param mayRetry whether the response is an error that another attempt may avoid
 */
record WriteOutcome(RegistryResponse response, long endOffset, boolean mayRetry) {

    static WriteOutcome failed(RegistryError error, String message, boolean mayRetry) {
        return new WriteOutcome(error.because(message).response(), 0, mayRetry);
    }
}
