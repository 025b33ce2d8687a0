// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.durable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The result of a {@link StreamRequest}.
 *
 * @param text the reason for an error, or empty
 * @param offset where a reader continues; for other requests, the stream's end, which is also its version. With
 *     {@link Status#GONE}, the earliest readable offset. Empty if there is none
 * @param upToDate whether the offset is the stream's end
 * @param closed whether the offset is the end of a closed stream
 * @param producer the last accepted write of the request's producer
 */
public record StreamReply(
        Status status,
        String text,
        StreamSettings settings,
        String offset,
        boolean upToDate,
        boolean closed,
        List<ByteBuffer> messages,
        Optional<StreamRequest.Producer> producer) {

    /** The outcomes of a request. After an error other than {@link #UNKNOWN}, nothing was written. */
    public enum Status {
        OK,
        CREATED,
        /** The request repeats one that has succeeded. */
        UNCHANGED,
        NOT_FOUND,
        /** Messages after the offset were removed, or the offset belongs to an earlier stream of this name. */
        GONE,
        CLOSED,
        CONFLICT,
        CONDITION_FAILED,
        STALE_EPOCH,
        SEQUENCE_GAP,
        INVALID,
        TOO_LARGE,
        NOT_AUTHORIZED,
        /** Too many requests are waiting. */
        BUSY,
        UNAVAILABLE,
        /** The write may or may not take effect. */
        UNKNOWN;

        public boolean isSuccess() {
            return this == OK || this == CREATED || this == UNCHANGED;
        }
    }

    public static StreamReply error(Status status, String text) {
        return new StreamReply(status, text, StreamSettings.NONE, "", false, false, List.of(), Optional.empty());
    }
}
