// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.epoch;

/** Thrown when a checkpoint file is torn, malformed or of an unknown version. */
public final class MalformedCheckpointException extends Exception {

    public MalformedCheckpointException(String message) {
        super(message);
    }
}
