// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

/** The node must not get clients. {@code /readyz} responds with the message. */
public final class NotReadyException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public NotReadyException(String reason) {
        super(reason, null, false, false);
    }
}
