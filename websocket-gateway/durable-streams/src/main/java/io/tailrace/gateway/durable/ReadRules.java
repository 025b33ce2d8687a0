// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Decides where a read begins, and what it returns. */
final class ReadRules {

    /** A reply ends with the message that reaches this size, or this number. */
    static final int MAX_BYTES = 256 * 1024;

    static final int MAX_MESSAGES = 10_000;

    /** @param number counts the messages of a stream from 1 */
    record Message(long offset, long number, ByteBuffer value) {}

    private ReadRules() {}

    static StreamOffset resolve(StreamState state, String offset) {
        StreamOffset start = state.start();
        return switch (offset) {
            case StreamRequest.START -> start;
            case StreamRequest.NOW -> state.end();
            case StreamRequest.LAST ->
                state.count() == 0 ? start : new StreamOffset(state.tail() - 1, state.count() - 1, state.id());
            default -> {
                StreamOffset parsed = StreamOffset.parse(offset);
                yield parsed.equals(StreamOffset.ZERO) ? start : parsed;
            }
        };
    }

    /** Returns true if the position can be one of this stream, and not of an earlier one with the same name. */
    static boolean contains(StreamState state, StreamOffset at) {
        if (at.streamId() != state.id() && at.streamId() != StreamOffset.NO_ID && state.id() != StreamOffset.NO_ID) {
            return false;
        }
        if (at.logOffset() == state.tail()) {
            return at.count() == state.count() || at.count() == state.count() + 1 && state.count() > 0;
        }
        return (at.logOffset() > state.begin() || at.logOffset() == state.begin() && at.count() == 0)
                && at.logOffset() < state.tail()
                && at.count() <= state.count();
    }

    static StreamReply gone(StreamState state, StreamOffset earliest, String text) {
        return new StreamReply(
                Status.GONE, text, state.settings(), earliest.text(), false, false, List.of(), Optional.empty());
    }

    /** Returns the reply to a read, given the first messages that remain after its position. It never skips one. */
    static StreamReply reply(StreamState state, StreamOffset from, List<Message> found) {
        List<ByteBuffer> values = new ArrayList<>();
        StreamOffset next = from.logOffset() == state.tail() ? state.end() : from;
        long bytes = 0;
        for (Message message : found) {
            boolean follows =
                    message.number() == next.count() + 1 || values.isEmpty() && message.number() == next.count();
            if (!follows || bytes >= MAX_BYTES || values.size() >= MAX_MESSAGES) {
                break;
            }
            values.add(message.value());
            bytes += message.value().remaining();
            next = new StreamOffset(message.offset() + 1, message.number(), state.id());
        }
        boolean isEnd = next.logOffset() == state.tail();
        if (values.isEmpty() && !isEnd) {
            StreamOffset earliest = found.isEmpty()
                    ? state.end()
                    : new StreamOffset(
                            found.getFirst().offset(), found.getFirst().number() - 1, state.id());
            return gone(state, earliest, "the topic no longer has the messages after this offset");
        }
        return new StreamReply(
                Status.OK,
                "",
                state.settings(),
                next.text(),
                isEnd,
                isEnd && state.kind() == StreamState.Kind.CLOSED,
                values,
                Optional.empty());
    }
}
