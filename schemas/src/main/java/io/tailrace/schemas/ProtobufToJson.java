// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts a Protobuf message to JSON. Fields keep their names from the schema. An unset field is written with its
 * default value, unless it tracks presence.
 */
final class ProtobufToJson {

    static final Set<String> WRAPPERS = Stream.of(
                    "Double", "Float", "Int64", "UInt64", "Int32", "UInt32", "Bool", "String", "Bytes")
            .map(type -> "google.protobuf." + type + "Value")
            .collect(Collectors.toUnmodifiableSet());

    private static final int NANOS_PER_SECOND = 1_000_000_000;

    private final JsonOutput out;

    private ProtobufToJson(JsonOutput out) {
        this.out = out;
    }

    static String decode(Descriptor type, ByteBuffer payload, int maxLength) {
        try {
            new ProtobufBudget(maxLength).addPayload(type, payload);
            CodedInputStream in = CodedInputStream.newInstance(payload.slice());
            Message message = DynamicMessage.parseFrom(type, in);
            in.checkLastTagWas(0);
            ProtobufToJson decoder = new ProtobufToJson(new JsonOutput(maxLength));
            decoder.message(message);
            return decoder.out.finish();
        } catch (IOException e) {
            throw new InvalidDataException("the data is not a valid " + type.getFullName() + ": " + e.getMessage());
        }
    }

    private void message(Message message) {
        String builtIn = BuiltInImports.nameOf(message.getDescriptorForType());
        switch (builtIn) {
            case "google.protobuf.Timestamp" -> timestamp(message);
            case "google.protobuf.Duration" -> duration(message);
            case "google.protobuf.Struct", "google.protobuf.ListValue" -> onlyField(message);
            case "google.protobuf.Value" ->
                message.getAllFields().keySet().stream()
                        .findFirst()
                        .ifPresentOrElse(kind -> field(message, kind), out::nothing);
            case "confluent.type.Decimal" ->
                out.decimal(((ByteString) get(message, 1)).toByteArray(), (Integer) get(message, 3));
            default -> {
                if (WRAPPERS.contains(builtIn)) {
                    onlyField(message);
                } else {
                    object(message);
                }
            }
        }
    }

    private void timestamp(Message message) {
        long seconds = (Long) get(message, 1);
        int nanos = (Integer) get(message, 2);
        if (seconds > LocalDate.MIN.toEpochDay() * 86_400 / 2
                && seconds < LocalDate.MAX.toEpochDay() * 86_400 / 2
                && nanos >= 0
                && nanos < NANOS_PER_SECOND) {
            out.string(Instant.ofEpochSecond(seconds, nanos).toString());
        } else {
            object(message);
        }
    }

    /**
     * Writes a Duration as text such as {@code "1.5s"}. An invalid one is written as an object, because no text would
     * convert back to the same fields.
     */
    private void duration(Message message) {
        long seconds = (Long) get(message, 1);
        int nanos = (Integer) get(message, 2);
        if (Math.abs((double) seconds) < 1e18
                && Math.abs((long) nanos) < NANOS_PER_SECOND
                && Long.signum(seconds) * nanos >= 0) {
            out.string(
                    BigDecimal.valueOf(seconds)
                                    .add(BigDecimal.valueOf(nanos, 9))
                                    .stripTrailingZeros()
                                    .toPlainString() + "s");
        } else {
            object(message);
        }
    }

    private void onlyField(Message message) {
        field(message, message.getDescriptorForType().findFieldByNumber(1));
    }

    private void object(Message message) {
        out.open('{');
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (!field.hasPresence() || message.hasField(field)) {
                out.name(field.getName());
                try {
                    field(message, field);
                } catch (InvalidDataException e) {
                    throw e.inField(field.getName());
                }
            }
        }
        out.close('}');
    }

    private void field(Message message, FieldDescriptor field) {
        Object value = message.getField(field);
        if (!(value instanceof List<?> items)) {
            value(field, value);
        } else if (field.isMapField()) {
            map(field.getMessageType(), items);
        } else {
            out.open('[');
            items.forEach(item -> value(field, item));
            out.close(']');
        }
    }

    /** Writes a map field as a JSON object. If a key occurs twice, its last value wins. */
    private void map(Descriptor entryType, List<?> entries) {
        boolean isUnsigned = isUnsigned(entryType.findFieldByNumber(1));
        Map<String, Object> values = new LinkedHashMap<>();
        for (Object entry : entries) {
            String key = text(get((Message) entry, 1), isUnsigned);
            values.put(key, get((Message) entry, 2));
        }
        out.open('{');
        values.forEach((key, value) -> {
            out.name(key);
            value(entryType.findFieldByNumber(2), value);
        });
        out.close('}');
    }

    /** Returns a scalar as text. Java holds unsigned numbers in signed types. */
    static String text(Object value, boolean isUnsigned) {
        if (isUnsigned && value instanceof Integer number) {
            return Integer.toUnsignedString(number);
        }
        return isUnsigned && value instanceof Long number ? Long.toUnsignedString(number) : value.toString();
    }

    private void value(FieldDescriptor field, Object value) {
        if (value instanceof Number number) {
            number(field, number);
        } else if (value instanceof Boolean bool) {
            out.bool(bool);
        } else if (value instanceof ByteString bytes) {
            out.bytes(bytes.toByteArray());
        } else if (value instanceof EnumValueDescriptor constant) {
            constant(constant);
        } else if (value instanceof Message message) {
            message(message);
        } else {
            out.string((String) value);
        }
    }

    private void number(FieldDescriptor field, Number value) {
        if (value instanceof Integer number) {
            out.integer(isUnsigned(field) ? Integer.toUnsignedLong(number) : number);
        } else if (value instanceof Long number && isUnsigned(field)) {
            out.unsigned(number);
        } else if (value instanceof Long number) {
            out.integer(number);
        } else {
            out.floating(value.doubleValue(), value instanceof Float);
        }
    }

    private void constant(EnumValueDescriptor constant) {
        if (isNull(constant.getType())) {
            out.nothing();
        } else if (constant.getIndex() < 0) {
            out.integer(constant.getNumber());
        } else {
            out.string(constant.getName());
        }
    }

    private static Object get(Message message, int number) {
        return message.getField(message.getDescriptorForType().findFieldByNumber(number));
    }

    static boolean isNull(EnumDescriptor type) {
        return type.getFullName().equals("google.protobuf.NullValue");
    }

    static boolean isUnsigned(FieldDescriptor field) {
        return switch (field.getType()) {
            case UINT32, UINT64, FIXED32, FIXED64 -> true;
            default -> false;
        };
    }
}
