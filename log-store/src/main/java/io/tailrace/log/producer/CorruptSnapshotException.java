// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

/** Thrown when a producer snapshot is invalid. Recovery deletes it, and reads an older one or the log instead. */
public final class CorruptSnapshotException extends Exception {

    public CorruptSnapshotException(String message) {
        super(message);
    }
}
