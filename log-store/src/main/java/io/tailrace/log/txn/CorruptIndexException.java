// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.txn;

/** Thrown when a transaction index is invalid. Recovery rebuilds it from the log. */
public final class CorruptIndexException extends Exception {

    public CorruptIndexException(String message) {
        super(message);
    }
}
