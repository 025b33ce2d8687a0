// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

/** The errors of Confluent's API. Clients compare the codes. */
public enum RegistryError {
    BAD_REQUEST(400),
    NOT_LOGGED_IN(40101),
    FORBIDDEN(40301),
    NO_SUCH_ROUTE(404),
    SUBJECT_NOT_FOUND(40401),
    VERSION_NOT_FOUND(40402),
    SCHEMA_NOT_FOUND(40403),
    SUBJECT_SOFT_DELETED(40404),
    SUBJECT_NOT_SOFT_DELETED(40405),
    VERSION_SOFT_DELETED(40406),
    VERSION_NOT_SOFT_DELETED(40407),
    NO_SUBJECT_CONFIG(40408),
    NO_SUBJECT_MODE(40409),
    METHOD_NOT_ALLOWED(405),
    INCOMPATIBLE(40901),
    UNSUPPORTED_CONTENT_TYPE(415),
    INVALID_SCHEMA(42201),
    INVALID_VERSION(42202),
    INVALID_COMPATIBILITY(42203),
    INVALID_MODE(42204),
    NOT_PERMITTED(42205),
    REFERENCED(42206),
    INVALID_SUBJECT(42208),
    TOO_LARGE(42209),
    INTERNAL(500),
    STORE_FAILED(50001),
    TIMED_OUT(50002),
    FORWARDING_FAILED(50003),
    NO_LEADER(50004),
    BUSY(503);

    private final int code;

    RegistryError(int code) {
        this.code = code;
    }

    /** The {@code error_code} of the body. */
    public int code() {
        return code;
    }

    /** The HTTP status: the first three digits of the code. */
    public int status() {
        return code < 1000 ? code : code / 100;
    }

    /** Returns an exception with this error and a message for the client. */
    public RegistryException because(String message) {
        return new RegistryException(this, message);
    }
}
