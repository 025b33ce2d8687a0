// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.jspecify.annotations.Nullable;

/** Seeded values for the schemas of {@link RandomSchemas}, in the libraries' own classes. */
record RandomValues(Random random) {

    private static final List<String> SCALARS = List.of(
            "null",
            "true",
            "false",
            "0",
            "1",
            "2",
            "3",
            "4",
            "1.5",
            "2.5",
            "\"\"",
            "\"a\"",
            "\"b\"",
            "\"c\"",
            "\"ab\"",
            "\"bbbb\"");

    private <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private long number() {
        return random.nextLong() >> random.nextInt(Long.SIZE);
    }

    /** Bytes are text too: the rules let a string read them. */
    private String text() {
        return oneOf(List.of("", "a", "Z", "ä\"\n", "12"));
    }

    private IntStream few(int depth) {
        return IntStream.range(0, depth > 4 ? 0 : random.nextInt(3));
    }

    @Nullable
    Object avro(Schema schema, int depth) {
        return switch (schema.getType()) {
            case NULL -> null;
            case BOOLEAN -> random.nextBoolean();
            case INT -> (int) number();
            case LONG -> number();
            case FLOAT -> Float.intBitsToFloat(random.nextInt());
            case DOUBLE -> Double.longBitsToDouble(random.nextLong());
            case STRING -> text();
            case BYTES -> ByteBuffer.wrap(text().getBytes(UTF_8));
            case FIXED -> new GenericData.Fixed(schema, new byte[schema.getFixedSize()]);
            case ENUM -> new GenericData.EnumSymbol(schema, oneOf(schema.getEnumSymbols()));
            case UNION -> avro(depth > 6 ? schema.getTypes().getFirst() : oneOf(schema.getTypes()), depth);
            case ARRAY ->
                few(depth)
                        .mapToObj(i -> avro(schema.getElementType(), depth + 1))
                        .toList();
            case MAP ->
                few(depth).boxed().collect(Collectors.toMap(i -> "k" + i, i -> avro(schema.getValueType(), depth + 1)));
            case RECORD -> {
                GenericData.Record record = new GenericData.Record(schema);
                schema.getFields().forEach(field -> record.put(field.pos(), avro(field.schema(), depth + 1)));
                yield record;
            }
        };
    }

    Message protobuf(Descriptor type, int depth) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            if (field.isRepeated()) {
                few(depth)
                        .forEach(i -> message.addRepeatedField(
                                field,
                                field.isMapField()
                                        ? entry(field.getMessageType(), "k" + i, depth)
                                        : protobuf(field, depth)));
            } else if (field.isRequired() || few(depth).count() > 0) {
                message.setField(field, protobuf(field, depth));
            }
        }
        return message.build();
    }

    private Message entry(Descriptor type, String key, int depth) {
        return DynamicMessage.newBuilder(type)
                .setField(type.findFieldByNumber(1), key)
                .setField(type.findFieldByNumber(2), protobuf(type.findFieldByNumber(2), depth))
                .build();
    }

    private Object protobuf(FieldDescriptor field, int depth) {
        return switch (field.getJavaType()) {
            case INT -> (int) number();
            case LONG -> number();
            case FLOAT -> (float) random.nextGaussian();
            case DOUBLE -> random.nextGaussian() * (number() | 1);
            case BOOLEAN -> random.nextBoolean();
            case STRING -> text();
            case BYTE_STRING -> ByteString.copyFromUtf8(text());
            case ENUM -> oneOf(field.getEnumType().getValues());
            case MESSAGE -> protobuf(field.getMessageType(), depth + 2);
        };
    }

    /** JSON from a small universe, so that many values match a random schema. */
    String json(int depth) {
        return switch (depth > 2 ? 0 : random.nextInt(depth == 0 ? 4 : 8)) {
            case 1, 2 ->
                Stream.of("a", "b", "c", "d", "e")
                        .filter(name -> random.nextInt(name.charAt(0) - 'a' + 2) == 0)
                        .map(name -> "\"" + name + "\":" + json(depth + 1))
                        .collect(Collectors.joining(",", "{", "}"));
            case 3 ->
                IntStream.range(0, random.nextInt(4))
                        .mapToObj(i -> json(depth + 1))
                        .collect(Collectors.joining(",", "[", "]"));
            default -> oneOf(SCALARS);
        };
    }
}
