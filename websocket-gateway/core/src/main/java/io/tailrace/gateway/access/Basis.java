// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.access;

import org.jspecify.annotations.Nullable;

/** Something that a login rests on: a stored password, a key of the login service, or a certificate. */
@FunctionalInterface
public interface Basis {

    Basis NONE = () -> null;

    /** Returns why it no longer holds, or null. Sessions call this for each message, so it must be cheap. */
    @Nullable
    Logout whyEnded();

    /** Returns a basis that ends when either one does. */
    default Basis and(Basis other) {
        return () -> {
            Logout reason = whyEnded();
            return reason != null ? reason : other.whyEnded();
        };
    }
}
