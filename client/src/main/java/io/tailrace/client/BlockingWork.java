// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

/**
 * Work that may block, such as a JDBC call. It runs on a virtual thread, or on a pooled thread before Java 21.
 *
 * <p>The thread is interrupted when the call times out or loses its partition. Such a call counts as failed, however it
 * ends, and later records of its key wait until it has returned.
 */
@FunctionalInterface
public interface BlockingWork<T> {

    /** Handles the input. An exception goes to the {@linkplain Processing#onFailure failure rule}. */
    void accept(T input) throws Exception;
}
