// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

/** Signals that the node is not ready for clients. {@code /readyz} responds with this exception's message. */
public final class NotReadyException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public NotReadyException(String reason) {
        super(reason, null, false, false);
    }
}
