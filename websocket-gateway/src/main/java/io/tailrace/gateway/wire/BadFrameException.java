// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import io.tailrace.gateway.session.ErrorCode;
import java.util.OptionalLong;

/** A client's message is not a valid frame, or has an unknown type. The exception's message is for the client's developer. */
public final class BadFrameException extends RuntimeException {

    private final ErrorCode code;
    private final OptionalLong id;
    private final OptionalLong seq;

    private BadFrameException(ErrorCode code, String message, OptionalLong id, OptionalLong seq) {
        super(message, null, false, false);
        this.code = code;
        this.id = id;
        this.seq = seq;
    }

    BadFrameException(ErrorCode code, String message) {
        this(code, message, OptionalLong.empty(), OptionalLong.empty());
    }

    BadFrameException(String message) {
        this(ErrorCode.BAD_FRAME, message);
    }

    /** An invalid request. */
    public static BadFrameException of(String message) {
        return new BadFrameException(message);
    }

    /** Returns a copy that names the subscription that the frame tried to open. */
    BadFrameException ofSubscription(long named) {
        return new BadFrameException(code, text(), OptionalLong.of(named), OptionalLong.empty());
    }

    /** Returns a copy that names the sequence number of the record or commit. */
    BadFrameException ofSequence(long named) {
        return new BadFrameException(code, text(), OptionalLong.empty(), OptionalLong.of(named));
    }

    public ErrorCode code() {
        return code;
    }

    /** The subscription that was to be opened, if the frame named it. */
    public OptionalLong id() {
        return id;
    }

    /** The record or commit that the frame was about, if it named it. */
    public OptionalLong seq() {
        return seq;
    }

    /** Returns the error text for the client. */
    public String text() {
        return String.valueOf(getMessage());
    }
}
