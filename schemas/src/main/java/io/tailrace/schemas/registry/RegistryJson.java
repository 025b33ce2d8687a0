// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;
import java.util.TreeMap;

/** Reads and writes the JSON of requests and records. */
final class RegistryJson {

    private static final ObjectMapper MAPPER =
            new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    /**
     * The maximum number of JSON tokens in a request. Real requests need far fewer, and the tree of a longer one could
     * fill a small heap.
     */
    private static final int MAX_REQUEST_TOKENS = 100_000;

    private static final ObjectMapper REQUESTS = new ObjectMapper(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxTokenCount(MAX_REQUEST_TOKENS)
                            .build())
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private RegistryJson() {}

    static ObjectNode object() {
        return MAPPER.createObjectNode();
    }

    static ArrayNode array() {
        return MAPPER.createArrayNode();
    }

    static String text(JsonNode json) {
        try {
            return MAPPER.writeValueAsString(json);
        } catch (JsonProcessingException tooDeep) {
            throw RegistryError.BAD_REQUEST.because("The JSON cannot be written: " + tooDeep.getOriginalMessage());
        }
    }

    /** @throws RegistryException if the text is not a JSON object */
    static ObjectNode parse(String text) {
        return parse(MAPPER, text);
    }

    static ObjectNode parseRequest(String body) {
        return parse(REQUESTS, body);
    }

    private static ObjectNode parse(ObjectMapper mapper, String text) {
        try {
            if (mapper.readTree(text) instanceof ObjectNode object) {
                return object;
            }
            throw RegistryError.BAD_REQUEST.because("A JSON object is expected");
        } catch (StreamConstraintsException large) {
            throw RegistryError.TOO_LARGE.because("The JSON has too many values, or is nested too deeply");
        } catch (JsonProcessingException malformed) {
            throw RegistryError.BAD_REQUEST.because("The JSON is malformed: " + malformed.getOriginalMessage());
        }
    }

    /** Returns the text of a field; empty if the field is missing or null. */
    static String string(JsonNode object, String field) {
        JsonNode value = object.path(field);
        if (value.isContainerNode()) {
            throw RegistryError.BAD_REQUEST.because("The field '" + field + "' must be a string");
        }
        return value.isNull() ? "" : value.asText();
    }

    /** Returns the number of a field; 0 if the field is missing or null. */
    static int integer(JsonNode object, String field) {
        String text = string(object, field);
        try {
            return text.isEmpty() ? 0 : Integer.parseInt(text);
        } catch (NumberFormatException other) {
            throw RegistryError.BAD_REQUEST.because("The field '" + field + "' must be a 32-bit integer");
        }
    }

    /**
     * Returns a copy with sorted keys, and without null or empty fields, so that the JSON of different clients compares
     * equal.
     */
    static JsonNode canonical(JsonNode json) {
        if (json.isArray()) {
            ArrayNode items = array();
            json.forEach(item -> items.add(canonical(item)));
            return items;
        }
        if (!json.isObject()) {
            return json;
        }
        Map<String, JsonNode> fields = new TreeMap<>();
        json.properties().forEach(field -> fields.put(field.getKey(), canonical(field.getValue())));
        fields.values().removeIf(value -> value.isNull() || (value.isContainerNode() && value.isEmpty()));
        return object().setAll(fields);
    }
}
