// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import org.apache.kafka.common.protocol.Errors;

/**
 * The result of one item of a request, with Kafka's error code.
 *
 * @param message a human-readable explanation; empty on success, or if the code is enough
 */
public record Outcome(Errors error, String message) {

    private static final Outcome OK = new Outcome(Errors.NONE, "");

    public static Outcome ok() {
        return OK;
    }

    public static Outcome refused(Errors error, String message) {
        return new Outcome(error, message);
    }

    public boolean isOk() {
        return error == Errors.NONE;
    }
}
