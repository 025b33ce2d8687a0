// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamSettings;
import io.vertx.core.buffer.Buffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;

/** Encodes the replies for one reader as server-sent events. No data can end its event, because each of its lines gets a prefix. */
final class EventEncoder {

    /** The id of the last event of a closed stream. An EventSource that returns with it is told to stop. */
    static final String END_ID = "end";

    private final String cursor;

    /** The first bytes of a character whose other bytes come with the next append, or the next piece. */
    private byte[] partial;

    private boolean isInEvent;
    private boolean isInLine;
    private boolean isAfterReturn;

    /** @param partial see {@link ClientOffset} */
    EventEncoder(String cursor, byte[] partial) {
        this.cursor = cursor;
        this.partial = partial;
    }

    static boolean isText(StreamSettings settings) {
        return settings.isJson() || settings.mediaType().startsWith("text/");
    }

    /** Returns true if the reader has received everything before the last offset that it was told. */
    boolean isFlushed() {
        return partial.length == 0;
    }

    /** Returns the next piece of a reply's events: a data event if it has messages, and a control event in the last piece. */
    Buffer encode(StreamReply reply, BodyPieces body) {
        byte[] piece = body.next(reply.messages(), 0).getBytes();
        Buffer events = Buffer.buffer(piece.length + 320);
        if (!isText(reply.settings())) {
            byte[] encoded = Base64.getEncoder().encode(piece);
            appendText(events, encoded, encoded.length);
        } else if (!reply.messages().isEmpty() || reply.closed() && !isFlushed()) {
            byte[] text = Arrays.copyOf(partial, partial.length + piece.length);
            System.arraycopy(piece, 0, text, partial.length, piece.length);
            int end = reply.closed() && body.isDone() ? text.length : wholeCharacters(text);
            partial = Arrays.copyOfRange(text, end, text.length);
            appendText(events, text, end);
        }
        return body.isDone() ? appendEnd(events, reply) : events;
    }

    private Buffer appendEnd(Buffer events, StreamReply reply) {
        String offset = new ClientOffset(reply.offset(), HexFormat.of().formatHex(partial)).text();
        if (isInEvent) {
            events.appendString((isInLine ? "\nid:" : "data:\nid:") + offset + "\n\n");
            isInEvent = false;
            isInLine = false;
            isAfterReturn = false;
        }
        return events.appendString("event: control\ndata:{\"streamNextOffset\":\"" + offset
                + (reply.closed() ? "\",\"streamClosed\":true" : "\",\"streamCursor\":\"" + cursor + '"')
                + (reply.upToDate() ? ",\"upToDate\":true}\nid:" : "}\nid:")
                + (reply.closed() ? END_ID : offset)
                + "\n\n");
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

    private void appendText(Buffer events, byte[] text, int end) {
        int start = 0;
        while (start < end) {
            if (isAfterReturn && text[start] == '\n') {
                isAfterReturn = false;
                start++;
                continue;
            }
            if (!isInLine) {
                // A reader removes one space after the colon.
                events.appendString(isInEvent ? "data:" : "event: data\ndata:")
                        .appendString(text[start] == ' ' ? " " : "");
                isInEvent = true;
            }
            int stop = start;
            while (stop < end && text[stop] != '\n' && text[stop] != '\r') {
                stop++;
            }
            events.appendBytes(text, start, stop - start);
            isInLine = stop == end;
            isAfterReturn = !isInLine && text[stop] == '\r';
            if (!isInLine) {
                events.appendByte((byte) '\n');
            }
            start = stop + 1;
        }
    }
}
