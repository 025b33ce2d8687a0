// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.kafkatools;

/** Thrown when a command cannot run as given. The message names the next step. */
final class UsageException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    UsageException(String message) {
        super(message);
    }
}
