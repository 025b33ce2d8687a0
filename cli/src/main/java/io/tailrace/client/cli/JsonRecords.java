// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.tailrace.client.cli.text.DidYouMean;
import io.tailrace.client.cli.text.Utf8Input;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.jackson.JacksonCodec;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads records from JSON, as {@code consume --json} prints them and the gateway takes them, without their place. The layout is free: one object a
 * line, objects over several lines, or all in an array.
 */
final class JsonRecords {

    /** The fields of a record. Its place, its time and the decoded form of its bytes are ignored. */
    private static final Set<String> FIELDS =
            Set.of("topic", "partition", "offset", "time", "timestamp", "key", "value", "headers", "decoded");

    private final JsonParser parser;
    private final byte @Nullable [] key;
    private final Header[] headers;

    /**
     * @param key of records without one
     * @param headers that all records get
     */
    JsonRecords(InputStream in, byte @Nullable [] key, Header... headers) throws IOException {
        this.parser = new JsonFactory().createParser(Utf8Input.of(in));
        this.key = key;
        this.headers = headers;
    }

    /**
     * The next record; null after the last one.
     *
     * @throws IllegalArgumentException if the next object is no record, with its line and the reason
     */
    @Nullable
    SimpleRecord next() throws IOException {
        int line = 1;
        try {
            JsonToken token = parser.nextToken();
            while (token == JsonToken.END_ARRAY
                    || token == JsonToken.START_ARRAY
                            && parser.getParsingContext().getParent().inRoot()) {
                token = parser.nextToken();
            }
            line = parser.currentTokenLocation().getLineNr();
            if (token == null) {
                return null;
            }
            if (token != JsonToken.START_OBJECT) {
                throw new IllegalArgumentException(notOne(line, "it begins with " + parser.getText()));
            }
            return record(new JsonObject(JacksonCodec.parseObject(parser)), line);
        } catch (JsonProcessingException invalid) {
            int at =
                    invalid.getLocation() == null ? line : invalid.getLocation().getLineNr();
            String reason = invalid.getOriginalMessage();
            throw new IllegalArgumentException(
                    notOne(at, reason.startsWith("Invalid UTF-8") ? reason + "; save the text as UTF-8" : reason),
                    invalid);
        }
    }

    private static String notOne(int line, String reason) {
        return "line " + line + " is no object such as {\"key\":\"a\",\"value\":\"b\"}: " + reason;
    }

    private SimpleRecord record(JsonObject object, int line) {
        for (String field : object.fieldNames()) {
            // Else the object itself would be meant for the value, and lost.
            if (!FIELDS.contains(field)) {
                throw new IllegalArgumentException("line " + line + " is no record: \"" + field
                        + "\" is no field of one (to write lines as they are, leave out --json)"
                        + DidYouMean.question(field, FIELDS));
            }
        }
        try {
            List<Header> all = new ArrayList<>(Arrays.asList(headers));
            if (object.getValue("headers") instanceof JsonArray pairs) {
                for (int i = 0; i < pairs.size(); i++) {
                    JsonArray pair = pairs.getJsonArray(i);
                    all.add(header(pair.getString(0), pair.getValue(1)));
                }
            } else {
                for (Map.Entry<String, Object> header : object.getJsonObject("headers", new JsonObject())) {
                    all.add(header(header.getKey(), header.getValue()));
                }
            }
            byte[] own = bytes("key", object.getValue("key"));
            return new SimpleRecord(
                    System.currentTimeMillis(),
                    own == null ? key : own,
                    bytes("value", object.getValue("value")),
                    all.toArray(new Header[0]));
        } catch (ClassCastException | IndexOutOfBoundsException notHeaders) {
            throw new IllegalArgumentException(
                    "line " + line + ": \"headers\" must be an object, or pairs such as [[\"name\",\"value\"]]",
                    notHeaders);
        } catch (IllegalArgumentException notBytes) {
            throw new IllegalArgumentException("line " + line + ": " + notBytes.getMessage(), notBytes);
        }
    }

    private static Header header(String name, @Nullable Object value) {
        return new RecordHeader(name, bytes(name, value));
    }

    private static byte @Nullable [] bytes(String name, @Nullable Object value) {
        if (value == null) {
            return null;
        }
        if (value instanceof JsonObject object && object.size() == 1) {
            if (object.getValue("base64") instanceof String base64) {
                try {
                    return Base64.getDecoder().decode(base64);
                } catch (IllegalArgumentException invalid) {
                    throw new IllegalArgumentException(
                            "\"" + name + "\" is no base64: " + invalid.getMessage(), invalid);
                }
            }
            if (object.containsKey("json")) {
                return io.vertx.core.json.Json.encode(object.getValue("json")).getBytes(UTF_8);
            }
        }
        if (value instanceof String text) {
            return text.getBytes(UTF_8);
        }
        throw new IllegalArgumentException("\"" + name + "\" must be a string, {\"base64\": …}, {\"json\": …} or null");
    }
}
