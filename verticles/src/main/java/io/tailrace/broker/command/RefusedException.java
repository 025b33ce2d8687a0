// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

/** Thrown when the node cannot start for a reason that the operator can fix. The message is for the terminal. */
final class RefusedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    RefusedException(String message) {
        super(message);
    }
}
