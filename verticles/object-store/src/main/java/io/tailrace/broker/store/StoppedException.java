// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A call has failed because its store was closed, as when the node stops. The store is not at fault. */
public final class StoppedException extends IOException {
    private static final long serialVersionUID = 1L;

    public StoppedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
