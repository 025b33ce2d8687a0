// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.concurrent.CancellationException;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** A task was rejected because its threads have stopped with their part of the node. */
public final class StoppedException extends RejectedExecutionException {

    public StoppedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Returns true if work has failed because its threads have stopped. An event loop cancels its timers then. */
    public static boolean explains(@Nullable Throwable failure) {
        return failure instanceof StoppedException || failure instanceof CancellationException;
    }
}
