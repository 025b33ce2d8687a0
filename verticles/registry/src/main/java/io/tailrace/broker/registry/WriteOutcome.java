// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.registry;

import io.tailrace.schemas.registry.RegistryError;
import io.tailrace.schemas.registry.RegistryResponse;

/**
 * The leader's reply to a write request. Nodes serialize it for each other, so new record components must be added at
 * the end.
 *
 * @param endOffset the response reflects all records of {@code _schemas} before this offset
 * @param mayRetry whether the response is an error that another attempt may avoid
 */
record WriteOutcome(RegistryResponse response, long endOffset, boolean mayRetry) {

    static WriteOutcome failed(RegistryError error, String message, boolean mayRetry) {
        return new WriteOutcome(error.because(message).response(), 0, mayRetry);
    }
}
