// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Converts JSON to a Protobuf message. A field may have the name of the schema or its JSON name. */
final class JsonToProtobuf {

    private final ProtobufBudget budget = new ProtobufBudget(ParsedSchema.MAX_JSON_LENGTH);

    private final FileDescriptor file;

    /** The messages that an {@code Any} may hold, by full name. Filled on first use. */
    private final Map<String, Descriptor> packable = new HashMap<>();

    private JsonToProtobuf(FileDescriptor file) {
        this.file = file;
    }

    static byte[] encode(Descriptor type, JsonNode json) {
        return new JsonToProtobuf(type.getFile()).message(type, json).toByteArray();
    }

    private Message message(Descriptor type, JsonNode json) {
        budget.addMessage(type);
        String builtIn = BuiltInImports.nameOf(type);
        return switch (builtIn) {
            case "google.protobuf.Struct", "google.protobuf.ListValue" -> withField(type, 1, json);
            case "google.protobuf.Value" -> withField(type, kindOfValue(json), json);
            case "google.protobuf.Timestamp" -> json.isObject() ? object(type, json) : timestamp(type, json);
            case "google.protobuf.Duration" -> json.isObject() ? object(type, json) : duration(type, json);
            case "google.protobuf.FieldMask" -> json.isTextual() ? fieldMask(type, json) : object(type, json);
            case "google.protobuf.Any" -> json.has("@type") ? any(type, (ObjectNode) json) : object(type, json);
            case "confluent.type.Decimal" -> json.isObject() ? object(type, json) : decimal(type, json);
            default ->
                ProtobufToJson.WRAPPERS.contains(builtIn) && !json.isObject()
                        ? withField(type, 1, json)
                        : object(type, json);
        };
    }

    /** Returns the number of the field of {@code google.protobuf.Value} that holds this type of JSON value. */
    private static int kindOfValue(JsonNode json) {
        return switch (json.getNodeType()) {
            case NUMBER -> 2;
            case STRING -> 3;
            case BOOLEAN -> 4;
            case OBJECT -> 5;
            case ARRAY -> 6;
            default -> 1;
        };
    }

    private static Message timestamp(Descriptor type, JsonNode json) {
        try {
            Instant time = OffsetDateTime.parse(json.asText()).toInstant();
            return of(type, time.getEpochSecond(), time.getNano());
        } catch (DateTimeException e) {
            throw JsonText.mismatch("a time like \"1970-01-01T00:00:00Z\"", json);
        }
    }

    private static Message duration(Descriptor type, JsonNode json) {
        String text = json.asText();
        JsonText.expect(text.matches("-?\\d{1,18}(\\.\\d{1,9})?s"), "a duration like \"1.5s\"", json);
        BigDecimal seconds = new BigDecimal(text.substring(0, text.length() - 1));
        return of(
                type,
                seconds.longValue(),
                seconds.remainder(BigDecimal.ONE).movePointRight(9).intValue());
    }

    /** Converts {@code "a.bC,d"} to the paths {@code a.b_c} and {@code d}. */
    private static Message fieldMask(Descriptor type, JsonNode json) {
        return of(
                type,
                Arrays.stream(json.textValue().split(",", -1))
                        .filter(path -> !path.isEmpty())
                        .map(path -> path.replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT))
                        .toList());
    }

    /**
     * Converts JSON to a {@code google.protobuf.Any}. A well-known type with a special JSON form, such as a timestamp,
     * is read from the member {@code value}. Other messages have their fields next to {@code @type}.
     */
    private Message any(Descriptor type, ObjectNode json) {
        String url = JsonText.string(json.remove("@type"));
        Descriptor packed = packable(url.substring(url.lastIndexOf('/') + 1));
        boolean hasOwnForm = !BuiltInImports.nameOf(packed).isEmpty()
                && json.size() == 1
                && json.has("value")
                && packed.getFile().getPackage().equals("google.protobuf");
        return of(
                type,
                url,
                message(packed, hasOwnForm ? json.get("value") : json).toByteString());
    }

    private Descriptor packable(String fullName) {
        if (packable.isEmpty()) {
            Stream.concat(ProtoLinker.withImports(file).stream(), BuiltInImports.all())
                    .flatMap(known -> ProtoLinker.messages(known).stream())
                    .forEach(message -> packable.putIfAbsent(message.getFullName(), message));
        }
        Descriptor found = packable.get(fullName);
        if (found == null) {
            throw new InvalidDataException("the schema and its imports have no message '" + JsonText.shortened(fullName)
                    + "'; send type_url, and value in base64");
        }
        return found;
    }

    private static Message decimal(Descriptor type, JsonNode json) {
        BigDecimal number = JsonText.decimal(json, "a decimal");
        return of(type, ByteString.copyFrom(number.unscaledValue().toByteArray()), number.precision(), number.scale());
    }

    /** Builds a message whose fields 1, 2 and so on have the given values. */
    private static Message of(Descriptor type, Object... values) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (int i = 0; i < values.length; i++) {
            message.setField(type.findFieldByNumber(i + 1), values[i]);
        }
        return message.buildPartial();
    }

    private Message withField(Descriptor type, int number, JsonNode json) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        set(message, type.findFieldByNumber(number), json);
        return message.buildPartial();
    }

    private Message object(Descriptor type, JsonNode json) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (Map.Entry<String, JsonNode> given :
                JsonText.expect(json.isObject(), "an object", json).properties()) {
            try {
                FieldDescriptor field = field(type, given.getKey());
                if (!given.getValue().isNull() || holdsNull(field)) {
                    set(message, field, given.getValue());
                }
            } catch (InvalidDataException e) {
                throw e.inField(given.getKey());
            }
        }
        for (FieldDescriptor field : type.getFields()) {
            if (field.isRequired() && !message.hasField(field)) {
                throw new InvalidDataException("the required field is missing").inField(field.getName());
            }
        }
        return message.buildPartial();
    }

    private static FieldDescriptor field(Descriptor type, String name) {
        FieldDescriptor field = name.contains(".") ? null : type.findFieldByName(name);
        return field != null && !field.isExtension()
                ? field
                : type.getFields().stream()
                        .filter(other -> other.getJsonName().equals(name))
                        .findFirst()
                        .orElseThrow(() -> new InvalidDataException(type.getName() + " has no such field"));
    }

    /**
     * Returns true if JSON null is a value of this field's type. For all other fields, null means that the field is not
     * set.
     */
    private static boolean holdsNull(FieldDescriptor field) {
        return !field.isRepeated()
                && switch (field.getJavaType()) {
                    case MESSAGE ->
                        BuiltInImports.nameOf(field.getMessageType()).equals("google.protobuf.Value");
                    case ENUM -> ProtobufToJson.isNull(field.getEnumType());
                    default -> false;
                };
    }

    private void set(DynamicMessage.Builder message, FieldDescriptor field, JsonNode json) {
        OneofDescriptor oneof = field.getRealContainingOneof();
        if (oneof != null && message.hasOneof(oneof)) {
            throw new InvalidDataException("the oneof '" + oneof.getName() + "' already has the field '"
                    + message.getOneofFieldDescriptor(oneof).getName() + "'");
        }
        if (field.isMapField()) {
            JsonText.expect(json.isObject(), "an object", json)
                    .properties()
                    .forEach(entry -> message.addRepeatedField(
                            field, entry(field.getMessageType(), entry.getKey(), entry.getValue())));
        } else if (field.isRepeated()) {
            JsonText.expect(json.isArray(), "an array", json);
            for (int i = 0; i < json.size(); i++) {
                try {
                    message.addRepeatedField(field, value(field, json.get(i)));
                } catch (InvalidDataException e) {
                    throw e.inItem(i);
                }
            }
        } else {
            message.setField(field, value(field, json));
        }
    }

    private Message entry(Descriptor type, String key, JsonNode json) {
        FieldDescriptor keyField = type.findFieldByNumber(1);
        boolean isBool = keyField.getType() == FieldDescriptor.Type.BOOL && (key.equals("true") || key.equals("false"));
        try {
            return of(
                    type,
                    isBool ? Boolean.valueOf(key) : value(keyField, TextNode.valueOf(key)),
                    value(type.findFieldByNumber(2), json));
        } catch (InvalidDataException e) {
            throw e.inField(key);
        }
    }

    private Object value(FieldDescriptor field, JsonNode json) {
        boolean signed = !ProtobufToJson.isUnsigned(field);
        return switch (field.getJavaType()) {
            case INT -> (int) JsonText.integer(json, Integer.SIZE, signed);
            case LONG -> JsonText.integer(json, Long.SIZE, signed);
            case FLOAT -> (float) JsonText.floating(json, true);
            case DOUBLE -> JsonText.floating(json, false);
            case BOOLEAN -> JsonText.bool(json);
            case STRING -> JsonText.string(json);
            case BYTE_STRING -> ByteString.copyFrom(JsonText.bytes(json));
            case ENUM -> constant(field.getEnumType(), json);
            case MESSAGE -> message(field.getMessageType(), json);
        };
    }

    private static EnumValueDescriptor constant(EnumDescriptor type, JsonNode json) {
        EnumValueDescriptor found = null;
        if (json.isNull() && ProtobufToJson.isNull(type)) {
            found = type.getValues().get(0);
        } else if (json.isInt()) {
            found = type.isClosed()
                    ? type.findValueByNumber(json.intValue())
                    : type.findValueByNumberCreatingIfUnknown(json.intValue());
        } else if (json.isTextual()) {
            found = type.findValueByName(json.textValue());
        }
        if (found == null) {
            throw JsonText.mismatch(
                    "one of " + JsonText.shortened(type.getValues().toString()), json);
        }
        return found;
    }
}
