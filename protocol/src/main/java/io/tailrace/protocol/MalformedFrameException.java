// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

/**
 * A frame is not a valid request. Later bytes of its connection cannot be interpreted, so the connection closes.
 *
 * <p>It has no stack trace, so that a flood of invalid frames stays cheap.
 */
public final class MalformedFrameException extends RuntimeException {

    private final String reason;

    public MalformedFrameException(String reason) {
        super(reason, null, false, false);
        this.reason = reason;
    }

    public MalformedFrameException(String reason, Throwable cause) {
        super(reason, cause, false, false);
        this.reason = reason;
    }

    /** Returns the fault of the frame, for a log line. */
    public String reason() {
        return reason;
    }
}
