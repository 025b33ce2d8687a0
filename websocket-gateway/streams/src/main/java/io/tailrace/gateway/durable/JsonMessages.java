// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.tailrace.gateway.wire.BadFrameException;
import io.tailrace.gateway.wire.Utf8;
import io.tailrace.protocol.streams.StreamWire;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.utils.Utils;

/** Checks JSON and splits it into messages, which keep their bytes. */
final class JsonMessages {

    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private JsonMessages() {}

    /**
     * Returns the elements of an array, or any other value as one message. It stops after more than the maximum number.
     *
     * @throws BadFrameException if the body is not JSON
     */
    static List<ByteBuffer> split(byte[] body) {
        String text = decode(ByteBuffer.wrap(body));
        return parse(text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text, true);
    }

    /** Throws a {@link BadFrameException} unless the message is one JSON value. */
    static void check(ByteBuffer message) {
        parse(decode(message), false);
    }

    private static String decode(ByteBuffer bytes) {
        if (!Utf8.isValid(bytes)) {
            throw BadFrameException.of("JSON must be in UTF-8");
        }
        return Utils.utf8(bytes);
    }

    private static List<ByteBuffer> parse(String text, boolean splitsArray) {
        List<ByteBuffer> messages = new ArrayList<>();
        try (JsonParser parser = FACTORY.createParser(text.toCharArray())) {
            JsonToken first = parser.nextToken();
            if (first == JsonToken.START_ARRAY && splitsArray) {
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    messages.add(value(parser, text));
                    if (messages.size() > StreamWire.MAX_MESSAGES) {
                        return messages;
                    }
                }
            } else if (first != null) {
                messages.add(value(parser, text));
            }
            if (first == null || parser.nextToken() != null) {
                throw BadFrameException.of("the body must be one JSON value; send several as an array");
            }
            return messages;
        } catch (IOException e) {
            throw BadFrameException.of(
                    "the body is not JSON: " + (e instanceof JsonProcessingException it ? it.getOriginalMessage() : e));
        }
    }

    private static ByteBuffer value(JsonParser parser, String text) throws IOException {
        int start = (int) parser.currentTokenLocation().getCharOffset();
        parser.skipChildren().finishToken();
        int end = (int) Math.min(text.length(), parser.currentLocation().getCharOffset());
        return ByteBuffer.wrap(text.substring(start, end).stripTrailing().getBytes(UTF_8));
    }
}
