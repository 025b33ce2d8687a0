// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

/** A rejected request. It is an expected outcome, and has no stack trace. */
public final class RegistryException extends RuntimeException {

    /** Longer messages are cut. They quote the client's text, which may be long. */
    private static final int MAX_MESSAGE_CHARS = 8_000;

    private final RegistryError error;

    RegistryException(RegistryError error, String message) {
        super(
                message.length() > MAX_MESSAGE_CHARS ? message.substring(0, MAX_MESSAGE_CHARS) + "..." : message,
                null,
                false,
                false);
        this.error = error;
    }

    public RegistryError error() {
        return error;
    }

    /** Returns the response that reports this error. */
    public RegistryResponse response() {
        return new RegistryResponse(
                error.status(),
                RegistryJson.text(
                        RegistryJson.object().put("error_code", error.code()).put("message", getMessage())));
    }
}
