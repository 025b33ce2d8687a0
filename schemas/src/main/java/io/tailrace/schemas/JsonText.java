// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Reads JSON without losing digits, and converts its values to what a field of a schema needs. */
final class JsonText {

    /** The maximum nesting depth of a record. */
    static final int MAX_DEPTH = 100;

    /** The maximum number of digits in a decimal. The conversion takes quadratic time. */
    static final int MAX_DIGITS = 1000;

    private static final int MAX_SCHEMA_DEPTH = 300;
    private static final int MAX_QUOTED = 60;
    private static final Pattern NEGATIVE_ZERO = Pattern.compile("-0(\\.0+)?([eE][-+]?\\d+)?");

    private static final ObjectMapper DATA = mapper(MAX_DEPTH);
    private static final ObjectMapper SCHEMAS = mapper(MAX_SCHEMA_DEPTH);

    private JsonText() {}

    private static ObjectMapper mapper(int maxDepth) {
        StreamReadConstraints limits =
                StreamReadConstraints.builder().maxNestingDepth(maxDepth).build();
        return JsonMapper.builder(
                        JsonFactory.builder().streamReadConstraints(limits).build())
                .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
                .build();
    }

    static JsonNode readData(String json) {
        return read(DATA, json, InvalidDataException::new);
    }

    static JsonNode readSchema(String json) {
        return read(SCHEMAS, json, InvalidSchemaException::new);
    }

    private static JsonNode read(ObjectMapper mapper, String json, Function<String, RuntimeException> failure) {
        try (JsonParser parser = mapper.createParser(json)) {
            JsonNode tree = mapper.readTree(mapper == DATA ? new SignedZeros(parser) : parser);
            if (tree == null) {
                throw failure.apply("invalid JSON: the text is empty");
            }
            return tree;
        } catch (JsonProcessingException e) {
            throw failure.apply(describe(e));
        } catch (NumberFormatException e) {
            throw failure.apply("invalid JSON: a number is out of range");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * A parser that preserves the sign of -0.0, which a BigDecimal would lose. It reports that number as NaN, so that
     * Jackson keeps it as a double.
     */
    private static final class SignedZeros extends JsonParserDelegate {

        SignedZeros(JsonParser parser) {
            super(parser);
        }

        @Override
        public boolean isNaN() throws IOException {
            return getTextCharacters()[getTextOffset()] == '-'
                    && NEGATIVE_ZERO.matcher(getText()).matches();
        }
    }

    static String describe(JsonProcessingException e) {
        JsonLocation at = e.getLocation();
        String place = at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr();
        // Cut off the hints that Jackson appends about its own settings.
        String reason = e.getOriginalMessage().split(" \\((start marker|bound as|for )|, from `|: enable `", 2)[0];
        return "invalid JSON" + place + ": " + reason;
    }

    /** Sorts the keys of all objects alphabetically, in place, and returns the node. */
    static JsonNode sort(JsonNode node) {
        node.forEach(JsonText::sort);
        if (node instanceof ObjectNode object && object.size() > 1) {
            Map<String, JsonNode> fields = new TreeMap<>();
            object.properties().forEach(field -> fields.put(field.getKey(), field.getValue()));
            object.removeAll().setAll(fields);
        }
        return node;
    }

    /**
     * Converts a JSON number or numeric string to a decimal. JavaScript clients send strings, because their numbers
     * lose digits.
     */
    static BigDecimal decimal(JsonNode value, String expected) {
        try {
            if (value.isNumber() || (value.isTextual() && value.textValue().length() <= MAX_DIGITS + 2)) {
                BigDecimal number = value.isNumber() ? value.decimalValue() : new BigDecimal(value.textValue());
                if (Math.abs((long) number.scale()) <= MAX_DIGITS) {
                    return number;
                }
            }
            throw mismatch(expected, value);
        } catch (NumberFormatException e) {
            throw mismatch(expected, value);
        }
    }

    /**
     * Converts a JSON value to an integer that fits into {@code bits} bits. An unsigned 64-bit value above
     * {@link Long#MAX_VALUE} is returned as a negative long with the same bits.
     */
    static long integer(JsonNode value, int bits, boolean signed) {
        if (signed && value.isInt()) {
            return value.intValue();
        }
        String expected = (signed ? "an integer of " : "an unsigned integer of ") + bits + " bits";
        try {
            BigInteger number = decimal(value, expected).toBigIntegerExact();
            if (signed ? number.bitLength() < bits : number.signum() >= 0 && number.bitLength() <= bits) {
                return number.longValue();
            }
            throw mismatch(expected, value);
        } catch (ArithmeticException e) {
            throw mismatch(expected, value);
        }
    }

    static double floating(JsonNode value, boolean single) {
        if (value.isTextual() && List.of("NaN", "Infinity", "-Infinity").contains(value.textValue())) {
            return Double.parseDouble(value.textValue());
        }
        if (value.isDouble()
                || (value.isTextual()
                        && NEGATIVE_ZERO.matcher(value.textValue()).matches())) {
            return Double.parseDouble(value.asText());
        }
        BigDecimal exact = decimal(value, "a number");
        double number = single ? exact.floatValue() : exact.doubleValue();
        if (Double.isInfinite(number)) {
            throw mismatch("a number within the range of " + (single ? "float" : "double"), value);
        }
        return number;
    }

    static boolean bool(JsonNode value) {
        return expect(value.isBoolean(), "true or false", value).booleanValue();
    }

    static String string(JsonNode value) {
        return expect(value.isTextual(), "a string", value).textValue();
    }

    static byte[] bytes(JsonNode value) {
        String text = expect(value.isTextual(), "a base64 string", value).textValue();
        try {
            return Base64.getDecoder().decode(text.replace('-', '+').replace('_', '/'));
        } catch (IllegalArgumentException e) {
            throw mismatch("a base64 string", value);
        }
    }

    static JsonNode expect(boolean matches, String expected, JsonNode value) {
        if (!matches) {
            throw mismatch(expected, value);
        }
        return value;
    }

    static InvalidDataException mismatch(String expected, JsonNode value) {
        String found = value.isObject() ? "an object" : value.isArray() ? "an array" : shortened(value.toString());
        return new InvalidDataException("expected " + expected + ", found " + found);
    }

    static String shortened(String text) {
        return text.length() <= MAX_QUOTED ? text : text.substring(0, MAX_QUOTED) + "...";
    }
}
