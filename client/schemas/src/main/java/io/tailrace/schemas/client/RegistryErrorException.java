// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The registry rejected a request, or could not be reached in time. */
public final class RegistryErrorException extends RuntimeException {

    private final int status;
    private final int errorCode;

    RegistryErrorException(int status, int errorCode, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.status = status;
        this.errorCode = errorCode;
    }

    /**
     * Returns the HTTP status, such as 404 for an unknown subject or 409 for an incompatible schema, or 0 if no
     * response arrived.
     */
    public int status() {
        return status;
    }

    /** Returns the registry's {@code error_code}, such as 40401, or the HTTP status if the response has none. */
    public int errorCode() {
        return errorCode;
    }

    /** Returns true if the same request may succeed later. */
    public boolean isRetriable() {
        return List.of(0, 408, 429, 500, 502, 503, 504).contains(status);
    }

    /** Returns true if the registry lacks a subject, version or schema. A plain 404 comes from a wrong URL. */
    boolean isUnknownSchema() {
        return errorCode > 40400 && errorCode < 40500;
    }
}
