// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.util.internal.Accessor;
import org.jspecify.annotations.Nullable;

/** Converts JSON to Avro's binary encoding. A union takes a plain value, or Avro's own form {@code {"branch": value}}. */
final class JsonToAvro {

    private static final int MAX_PAYLOAD = 64 << 20;

    private final PayloadBuffer out = new PayloadBuffer();

    /** The remaining work limit. It is needed because nested unions and defaults can multiply the work. */
    private long stepsLeft;

    private int depth;

    /**
     * True while a field's default value is encoded. In defaults, bytes are ISO 8859-1 strings, and logical types have
     * their raw form.
     */
    private boolean inDefault;

    /** Caches whether a union branch accepts a value. Without the cache, nested unions would take exponential time. */
    private final Map<Schema, Map<JsonNode, Boolean>> trials = new IdentityHashMap<>();

    /** @param jsonLength the size of the input; the work limit grows in proportion to it */
    JsonToAvro(long jsonLength) {
        stepsLeft = 100_000 + 20 * jsonLength;
    }

    static byte[] encode(Schema schema, JsonNode json, int jsonLength) {
        JsonToAvro encoder = new JsonToAvro(jsonLength);
        if (schema.getType() == Schema.Type.BYTES) {
            return encoder.binary(schema, json); // without a length, as Confluent's serializers write it
        }
        encoder.value(schema, json);
        return encoder.out.toByteArray();
    }

    private void value(Schema schema, JsonNode json) {
        if (--stepsLeft < 0 || out.size() > MAX_PAYLOAD || depth > 3 * JsonText.MAX_DEPTH) {
            stepsLeft = -1;
            throw new InvalidDataException("the schema's unions or defaults make the record too complex to encode");
        }
        depth++;
        try {
            switch (schema.getType()) {
                case NULL -> JsonText.expect(json.isNull(), "null", json);
                case BOOLEAN -> out.write(JsonText.bool(json) ? 1 : 0);
                case INT -> integer(schema, json, Integer.SIZE);
                case LONG -> integer(schema, json, Long.SIZE);
                case FLOAT ->
                    out.writeLittleEndian(Float.floatToIntBits((float) JsonText.floating(json, true)), Float.BYTES);
                case DOUBLE ->
                    out.writeLittleEndian(Double.doubleToLongBits(JsonText.floating(json, false)), Double.BYTES);
                case STRING -> withLength(JsonText.string(json).getBytes(UTF_8));
                case BYTES -> withLength(binary(schema, json));
                case FIXED -> fixed(schema, json);
                case ENUM -> symbol(schema, json);
                case UNION -> union(schema, json);
                case RECORD -> record(schema, JsonText.expect(json.isObject(), "an object", json));
                case ARRAY -> array(schema, JsonText.expect(json.isArray(), "an array", json));
                case MAP -> map(schema, JsonText.expect(json.isObject(), "an object", json));
            }
        } finally {
            depth--;
        }
    }

    private void integer(Schema schema, JsonNode json, int bits) {
        AvroTime time = AvroTime.of(schema);
        boolean isTime = json.isTextual() && !json.textValue().matches("-?\\d+");
        ZigZag.write(time != null && isTime ? time.parse(json) : JsonText.integer(json, bits, true), out);
    }

    private byte[] binary(Schema schema, JsonNode json) {
        if (inDefault) {
            return JsonText.string(json).getBytes(ISO_8859_1);
        }
        if (schema.getLogicalType() instanceof LogicalTypes.Decimal decimal) {
            return unscaled(schema, decimal, json);
        }
        if (schema.getLogicalType() instanceof LogicalTypes.Uuid) {
            String digits = JsonText.string(json).replace("-", "");
            JsonText.expect(digits.matches("\\p{XDigit}{32}"), "a UUID", json);
            return HexFormat.of().parseHex(digits);
        }
        return JsonText.bytes(json);
    }

    private static byte[] unscaled(Schema schema, LogicalTypes.Decimal type, JsonNode json) {
        String expected = "a decimal with at most " + type.getPrecision() + " digits, " + type.getScale()
                + " of them after the point";
        BigDecimal number = JsonText.decimal(json, expected);
        boolean fits = type.getScale() <= JsonText.MAX_DIGITS
                && number.stripTrailingZeros().scale() <= type.getScale();
        JsonText.expect(fits, expected, json);
        number = number.setScale(type.getScale(), RoundingMode.UNNECESSARY);
        JsonText.expect(number.precision() <= type.getPrecision(), expected, json);
        byte[] bytes = number.unscaledValue().toByteArray();
        if (schema.getType() == Schema.Type.BYTES || schema.getFixedSize() > JsonText.MAX_DIGITS) {
            return bytes;
        }
        byte[] padded = new byte[schema.getFixedSize()];
        Arrays.fill(padded, (byte) (number.signum() < 0 ? -1 : 0));
        System.arraycopy(bytes, 0, padded, padded.length - bytes.length, bytes.length);
        return padded;
    }

    private void fixed(Schema schema, JsonNode json) {
        byte[] bytes = binary(schema, json);
        JsonText.expect(bytes.length == schema.getFixedSize(), schema.getFixedSize() + " bytes", json);
        out.writeBytes(bytes);
    }

    private void symbol(Schema schema, JsonNode json) {
        if (!json.isTextual() || !schema.hasEnumSymbol(json.textValue())) {
            throw JsonText.mismatch(
                    "one of " + JsonText.shortened(schema.getEnumSymbols().toString()), json);
        }
        ZigZag.write(schema.getEnumOrdinal(json.textValue()), out);
    }

    private void record(Schema schema, JsonNode json) {
        for (Map.Entry<String, JsonNode> given : json.properties()) {
            if (schema.getField(given.getKey()) == null && !inDefault) {
                throw new InvalidDataException(schema.getName() + " has no such field").inField(given.getKey());
            }
        }
        for (Schema.Field field : schema.getFields()) {
            try {
                field(field, json.get(field.name()));
            } catch (InvalidDataException e) {
                throw e.inField(field.name());
            }
        }
    }

    private void field(Schema.Field field, @Nullable JsonNode json) {
        if (json != null) {
            value(field.schema(), json);
        } else if (field.hasDefaultValue()) {
            boolean wasInDefault = inDefault;
            inDefault = true;
            try {
                value(field.schema(), Accessor.defaultValue(field));
            } finally {
                inDefault = wasInDefault;
            }
        } else if (field.schema().isNullable()) {
            value(field.schema(), NullNode.instance);
        } else {
            throw new InvalidDataException("the field is missing and has no default value");
        }
    }

    private void array(Schema schema, JsonNode json) {
        startBlock(json);
        for (int i = 0; i < json.size(); i++) {
            try {
                value(schema.getElementType(), json.get(i));
            } catch (InvalidDataException e) {
                throw e.inItem(i);
            }
        }
        out.write(0);
    }

    private void map(Schema schema, JsonNode json) {
        startBlock(json);
        for (Map.Entry<String, JsonNode> entry : json.properties()) {
            withLength(entry.getKey().getBytes(UTF_8));
            try {
                value(schema.getValueType(), entry.getValue());
            } catch (InvalidDataException e) {
                throw e.inField(entry.getKey());
            }
        }
        out.write(0);
    }

    private void startBlock(JsonNode json) {
        if (!json.isEmpty()) {
            ZigZag.write(json.size(), out);
        }
    }

    /** Writes the first branch that accepts the value. If none does, reports the error of the most likely branch. */
    private void union(Schema schema, JsonNode json) {
        List<Schema> branches = schema.getTypes();
        stepsLeft -= branches.size() / 8;
        List<Map.Entry<Integer, JsonNode>> attempts = new ArrayList<>();
        IntStream.range(0, branches.size())
                .filter(i -> rank(branches.get(i), json) > 0)
                .boxed()
                .sorted(Comparator.comparingInt(i -> -rank(branches.get(i), json)))
                .forEach(i -> attempts.add(Map.entry(i, json)));
        Integer named = namedBranch(schema, json);
        if (named != null) {
            boolean comesFirst = attempts.stream().anyMatch(plain -> mayHoldMember(branches.get(plain.getKey()), json))
                    && isDecodedForm(schema, json);
            attempts.add(
                    comesFirst ? 0 : attempts.size(),
                    Map.entry(named, json.elements().next()));
        }
        InvalidDataException first = null;
        int start = out.size();
        for (Map.Entry<Integer, JsonNode> attempt : attempts) {
            try {
                ZigZag.write(attempt.getKey(), out);
                value(branches.get(attempt.getKey()), attempt.getValue());
                return;
            } catch (InvalidDataException e) {
                if (stepsLeft < 0) {
                    throw e;
                }
                out.truncate(start);
                first = first == null ? e : first;
            }
        }
        if (first != null) {
            throw first;
        }
        String names = branches.stream().map(Schema::getName).collect(Collectors.joining(" or "));
        throw JsonText.mismatch(JsonText.shortened(names), json);
    }

    private static @Nullable Integer namedBranch(Schema union, JsonNode json) {
        return json.isObject() && json.size() == 1
                ? union.getIndexNamed(json.fieldNames().next())
                : null;
    }

    private static boolean mayHoldMember(Schema branch, JsonNode json) {
        return branch.getType() == Schema.Type.MAP
                || branch.getField(json.fieldNames().next()) != null;
    }

    /**
     * Returns true if the value is a {@code {"branch": value}} wrapper that {@link AvroToJson} would write. Such a
     * wrapper selects the named branch, even if a map or record branch could hold the whole object.
     */
    private boolean isDecodedForm(Schema union, JsonNode json) {
        Integer named = namedBranch(union, json);
        if (named == null || inDefault) {
            return false;
        }
        Schema branch = union.getTypes().get(named);
        JsonNode inner = json.elements().next();
        return needsName(union, branch, inner) && accepts(branch, inner);
    }

    /**
     * Returns true if a union's JSON value must be wrapped as {@code {"branch": value}} to be encoded as the same
     * branch again. Wrapping is always safe, so it also returns true when the work limit is exceeded.
     */
    boolean needsName(Schema union, Schema branch, String json) {
        stepsLeft -= json.length() / 16;
        try {
            return stepsLeft < 0 || needsName(union, branch, JsonText.readData(json));
        } catch (InvalidDataException tooComplex) {
            return true;
        } finally {
            trials.clear();
        }
    }

    private boolean needsName(Schema union, Schema branch, JsonNode json) {
        // Also test a whole number as an integer, because JavaScript turns 5.0 into 5.
        boolean isWhole = json.isFloatingPointNumber() && json.canConvertToLong() && json.canConvertToExactIntegral();
        return hasRival(union, branch, json)
                || (isWhole && hasRival(union, branch, LongNode.valueOf(json.longValue())))
                || isDecodedForm(union, json);
    }

    /** Returns true if another branch accepts the value, and suits it at least as well. */
    private boolean hasRival(Schema union, Schema branch, JsonNode json) {
        int own = Math.max(1, rank(branch, json));
        boolean isBefore = true;
        stepsLeft -= union.getTypes().size() / 8;
        for (Schema other : union.getTypes()) {
            if (other.getFullName().equals(branch.getFullName())) {
                isBefore = false;
                continue;
            }
            // In a tie the earlier branch wins. Tied records always count as ambiguous, so that the JSON names the
            // record type.
            boolean winsTies = isBefore || other.getType() == Schema.Type.RECORD;
            if (rank(other, json) >= (winsTies ? own : own + 1) && accepts(other, json)) {
                return true;
            }
        }
        return false;
    }

    private boolean accepts(Schema branch, JsonNode json) {
        Map<JsonNode, Boolean> known = trials.computeIfAbsent(branch, any -> new IdentityHashMap<>(4));
        Boolean earlier = known.get(json);
        if (earlier != null) {
            return earlier;
        }
        int start = out.size();
        boolean accepts = true;
        try {
            value(branch, json);
        } catch (InvalidDataException e) {
            if (stepsLeft < 0) {
                throw e;
            }
            accepts = false;
        } finally {
            out.truncate(start);
        }
        known.put(json, accepts);
        return accepts;
    }

    /**
     * Ranks how well a union branch suits a JSON value; 0 if not at all. Branches that need no conversion rank highest.
     */
    private static int rank(Schema branch, JsonNode json) {
        boolean isDecimal = branch.getLogicalType() instanceof LogicalTypes.Decimal;
        return switch (branch.getType()) {
            case NULL -> json.isNull() ? 1 : 0;
            case BOOLEAN -> json.isBoolean() ? 1 : 0;
            case ARRAY -> json.isArray() ? 1 : 0;
            case MAP -> json.isObject() ? 1 : 0;
            case RECORD -> !json.isObject() ? 0 : hasAllFields(branch, json) ? 3 : 2;
            case ENUM -> json.isTextual() ? 7 : 0;
            case STRING -> json.isTextual() ? 6 : 0;
            case INT, LONG ->
                json.isIntegralNumber()
                        ? (AvroTime.of(branch) == null ? 6 : 1)
                        : json.isNumber() ? 1 : json.isTextual() ? 4 : 0;
            case DOUBLE -> json.isNumber() ? 4 : json.isTextual() ? 2 : 0;
            case FLOAT -> json.isNumber() ? 2 : json.isTextual() ? 1 : 0;
            case BYTES, FIXED -> json.isTextual() ? 3 : json.isNumber() && isDecimal ? 3 : 0;
            case UNION -> 0;
        };
    }

    private static boolean hasAllFields(Schema record, JsonNode json) {
        return record.getFields().size() == json.size();
    }

    private void withLength(byte[] bytes) {
        ZigZag.write(bytes.length, out);
        out.writeBytes(bytes);
    }
}
