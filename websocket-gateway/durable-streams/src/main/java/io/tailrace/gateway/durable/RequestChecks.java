// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamRequest.Operation;
import io.tailrace.protocol.durable.StreamRequest.Producer;
import io.tailrace.protocol.durable.StreamSettings;
import io.tailrace.protocol.durable.StreamWire;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Checks the form and the limits of a request, wherever it comes from. */
final class RequestChecks {

    static final int MAX_APPEND_BYTES = 16 << 20;
    static final int MAX_WAIT_MS = 20_000;
    static final String TOO_LARGE =
            "an append has at most " + MAX_APPEND_BYTES + " bytes and " + StreamWire.MAX_MESSAGES + " messages";

    private static final int MAX_NAME_BYTES = 1_024;

    /** With these limits, a header has at most 48 KB. */
    private static final int MAX_TEXT_BYTES = 256;

    static final int MAX_PRODUCER_ID_BYTES = 160;

    /** The largest integer that JavaScript represents exactly. */
    private static final long MAX_NUMBER = (1L << 53) - 1;

    private static final Pattern CONTENT_TYPE =
            Pattern.compile("[\\w!#$%&'*+.^`|~-]+/[\\w!#$%&'*+.^`|~-]+ *(;[\\t -~]*)?");
    private static final Set<String> NAMED_OFFSETS = Set.of(StreamRequest.START, StreamRequest.NOW, StreamRequest.LAST);

    private RequestChecks() {}

    /** Returns the reply to a request that is not acceptable, or null. */
    static @Nullable StreamReply check(StreamRequest request) {
        if (request.bytes() > MAX_APPEND_BYTES || request.messages().size() > StreamWire.MAX_MESSAGES) {
            return StreamReply.error(Status.TOO_LARGE, TOO_LARGE);
        }
        String problem = request.name().isEmpty() || Utils.utf8Length(request.name()) > MAX_NAME_BYTES
                ? "the name of a stream has 1 to " + MAX_NAME_BYTES + " bytes"
                : request.operation() == Operation.READ ? problemOfRead(request) : problemOfWrite(request);
        return problem == null ? null : StreamReply.error(Status.INVALID, problem);
    }

    private static @Nullable String problemOfRead(StreamRequest read) {
        if (read.waitMs() < 0 || read.waitMs() > MAX_WAIT_MS) {
            return "a read waits for at most " + MAX_WAIT_MS + " ms";
        }
        return NAMED_OFFSETS.contains(read.offset()) || StreamOffset.isValid(read.offset())
                ? null
                : "the offset must be -1, now, last, or a Stream-Next-Offset of this stream";
    }

    private static @Nullable String problemOfWrite(StreamRequest write) {
        StreamSettings settings = write.settings();
        boolean hasMessages = !write.messages().isEmpty();
        if (write.waitMs() != 0) {
            return "only a read can wait";
        }
        if (write.operation() == Operation.HEAD || write.operation() == Operation.DELETE) {
            return hasMessages || write.producer().isPresent()
                    ? "this request takes no messages and no producer"
                    : null;
        }
        if (write.operation() == Operation.CREATE
                && !write.offset().isEmpty()
                && !write.offset().equals(StreamRequest.ABSENT)) {
            return "PUT only creates a stream; to append on a condition, send If-Match with POST";
        }
        if (write.operation() == Operation.APPEND && !hasMessages && !write.close()) {
            return "an append needs a message, unless it closes the stream";
        }
        if (write.messages().stream().anyMatch(message -> !message.hasRemaining())) {
            return "a message must not be empty";
        }
        if ((hasMessages || write.operation() == Operation.CREATE)
                && (settings.contentType().length() > MAX_TEXT_BYTES
                        || !CONTENT_TYPE.matcher(settings.contentType()).matches())) {
            return "Content-Type must be a media type such as text/plain, of at most " + MAX_TEXT_BYTES + " bytes";
        }
        if (Math.min(settings.ttlSeconds(), settings.expiresAtMs()) != StreamSettings.NEVER) {
            return "a stream has either Stream-TTL or Stream-Expires-At, and neither is negative";
        }
        if (Utils.utf8Length(write.streamSeq()) > MAX_TEXT_BYTES) {
            return "Stream-Seq has at most " + MAX_TEXT_BYTES + " bytes";
        }
        return write.producer().map(RequestChecks::problemOf).orElse(null);
    }

    private static @Nullable String problemOf(Producer producer) {
        if (producer.id().isEmpty() || Utils.utf8Length(producer.id()) > MAX_PRODUCER_ID_BYTES) {
            return "Producer-Id has 1 to " + MAX_PRODUCER_ID_BYTES + " bytes";
        }
        return Math.min(producer.epoch(), producer.seq()) < 0 || Math.max(producer.epoch(), producer.seq()) > MAX_NUMBER
                ? "Producer-Epoch and Producer-Seq are from 0 to " + MAX_NUMBER
                : null;
    }
}
