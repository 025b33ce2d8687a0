// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.protocol.streams.StreamReply;
import io.tailrace.protocol.streams.StreamSettings;
import io.vertx.core.buffer.Buffer;
import java.util.Arrays;
import java.util.Base64;

/** Encodes the replies for one reader as server-sent events. No data can end its event, because each of its lines gets a prefix. */
final class EventEncoder {

    private final String cursor;

    /** The first bytes of a character whose other bytes come with the next append. */
    private byte[] partial = {};

    EventEncoder(String cursor) {
        this.cursor = cursor;
    }

    static boolean isText(StreamSettings settings) {
        return settings.isJson() || settings.mediaType().startsWith("text/");
    }

    /** Returns true if the reader has received everything before the last offset that it was told. */
    boolean isFlushed() {
        return partial.length == 0;
    }

    /** Returns a data event if the reply has messages, and a control event. */
    Buffer encode(StreamReply reply) {
        Buffer events = Buffer.buffer(HttpReplies.bytes(reply) + 192);
        if (!isText(reply.settings())) {
            if (!reply.messages().isEmpty()) {
                events.appendString("event: data\ndata:")
                        .appendBytes(Base64.getEncoder()
                                .encode(HttpReplies.body(reply).getBytes()))
                        .appendString("\n\n");
            }
        } else if (!reply.messages().isEmpty() || reply.closed() && !isFlushed()) {
            byte[] text =
                    Buffer.buffer(partial).appendBuffer(HttpReplies.body(reply)).getBytes();
            int end = reply.closed() ? text.length : wholeCharacters(text);
            partial = Arrays.copyOfRange(text, end, text.length);
            appendText(events, text, end);
        }
        return events.appendString("event: control\ndata:{\"streamNextOffset\":\"" + reply.offset()
                + (reply.closed() ? "\",\"streamClosed\":true" : "\",\"streamCursor\":\"" + cursor + '"')
                + (reply.upToDate() ? ",\"upToDate\":true}\n\n" : "}\n\n"));
    }

    /** Returns the length of the text without an incomplete UTF-8 sequence at its end. */
    private static int wholeCharacters(byte[] text) {
        for (int back = 1; back <= Math.min(3, text.length); back++) {
            int octet = text[text.length - back] & 0xFF;
            if (octet < 0x80 || octet >= 0xC0) {
                int length = octet >= 0xF0 ? 4 : octet >= 0xE0 ? 3 : octet >= 0xC0 ? 2 : 1;
                return length > back ? text.length - back : text.length;
            }
        }
        return text.length;
    }

    private static void appendText(Buffer events, byte[] text, int end) {
        if (end == 0) {
            return;
        }
        events.appendString("event: data\n");
        int start = 0;
        for (int i = 0; i <= end; i++) {
            if (i == end || text[i] == '\n' || text[i] == '\r') {
                // A reader removes one space after the colon.
                events.appendString(start < i && text[start] == ' ' ? "data: " : "data:")
                        .appendBytes(text, start, i - start)
                        .appendByte((byte) '\n');
                if (i + 1 < end && text[i] == '\r' && text[i + 1] == '\n') {
                    i++;
                }
                start = i + 1;
            }
        }
        events.appendByte((byte) '\n');
    }
}
