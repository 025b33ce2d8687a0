// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;

/** Decoding and encoding returns the same value. The libraries write the seeded values, and Avro's unions have branches that look alike. */
final class RoundTripTest {

    private static final int FIRST_SEED = TestOptions.seed(0);
    private static final int SEEDS = TestOptions.seedCount(Boolean.getBoolean("tailrace.test.all") ? 300 : 50);
    private static final int VALUES = 10;

    private static byte[] throughJson(ParsedSchema schema, byte[] payload) {
        return schema.fromJson(schema.toJson(ByteBuffer.wrap(payload), List.of()), List.of());
    }

    @Test
    void avro() throws IOException {
        for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            Random random = new Random(seed * 7919L);
            String text = seed % 4 == 0
                    ? new RandomSchemas(seed, false).text(SchemaType.AVRO)
                    : union(random, "n", 0).replace('\'', '"');
            Schema type = new Schema.Parser().parse(text);
            ParsedSchema schema = SchemaParser.parse(SchemaType.AVRO, text);
            for (int i = 0; i < VALUES; i++) {
                PayloadBuffer out = new PayloadBuffer();
                write(type, new RandomValues(random), out);
                byte[] payload = out.toByteArray();
                assertThat(throughJson(schema, payload))
                        .as("seed %d: %s of %s", seed, schema.toJson(ByteBuffer.wrap(payload), List.of()), text)
                        .isEqualTo(payload);
            }
        }
    }

    /** Chooses the branches here, because Avro's writer cannot tell an int from a date. */
    private static void write(Schema type, RandomValues values, PayloadBuffer out) throws IOException {
        Random random = values.random();
        switch (type.getType()) {
            case UNION -> {
                int branch =
                        out.size() > 200 ? 0 : random.nextInt(type.getTypes().size());
                ZigZag.write(branch, out);
                write(type.getTypes().get(branch), values, out);
            }
            case RECORD -> {
                for (Schema.Field field : type.getFields()) {
                    write(field.schema(), values, out);
                }
            }
            case MAP, ARRAY -> {
                if (out.size() < 200 && random.nextInt(4) > 0) {
                    ZigZag.write(1, out);
                    if (type.getType() == Schema.Type.MAP) {
                        String key = List.of("id", "long", "bytes", "map").get(random.nextInt(4));
                        ZigZag.write(key.length(), out);
                        out.writeBytes(key.getBytes(UTF_8));
                    }
                    write(type.getType() == Schema.Type.MAP ? type.getValueType() : type.getElementType(), values, out);
                }
                out.write(0);
            }
            case FLOAT, DOUBLE -> {
                double number = List.of(-0.0, 5.0, 0.1, Double.NaN, random.nextGaussian() * 1e20)
                        .get(random.nextInt(5));
                boolean isFloat = type.getType() == Schema.Type.FLOAT;
                out.writeLittleEndian(
                        isFloat ? Float.floatToIntBits((float) number) : Double.doubleToLongBits(number),
                        isFloat ? 4 : 8);
            }
            default ->
                new GenericDatumWriter<>(type)
                        .write(values.avro(type, 0), EncoderFactory.get().directBinaryEncoder(out, null));
        }
    }

    private static String union(Random random, String name, int depth) {
        List<String> branches = new ArrayList<>(List.of(
                "'null'",
                "'boolean'",
                "'float'",
                "'double'",
                "'string'",
                "'bytes'",
                random.nextBoolean() ? "'int'" : "{'type':'int','logicalType':'date'}",
                random.nextBoolean() ? "'long'" : "{'type':'long','logicalType':'timestamp-micros'}",
                "{'type':'enum','name':'" + name + "E','symbols':['a','NaN']}",
                "{'type':'enum','name':'" + name + "F','symbols':['a','Z']}",
                "{'type':'fixed','name':'" + name + "X','size':3}"));
        if (depth < 2) {
            branches.add("{'type':'map','values':" + union(random, name + "m", depth + 1) + "}");
            branches.add("{'type':'array','items':" + union(random, name + "a", depth + 1) + "}");
            for (int i = 0; i < 4; i++) {
                branches.add("{'type':'record','name':'%s','fields':[{'name':'%s','type':%s}]}"
                        .formatted(name + i, i < 3 ? "id" : "long", union(random, name + i, depth + 1)));
            }
        }
        Collections.shuffle(branches, random);
        return branches.subList(0, 2 + random.nextInt(6)).toString();
    }

    @Test
    void protobuf() throws IOException, DescriptorValidationException {
        for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            String text = seed == 0
                    ? ProtobufSchemaTest.EDITION_2023
                    : new RandomSchemas(seed, false).text(SchemaType.PROTOBUF);
            ParsedSchema schema = SchemaParser.parse(SchemaType.PROTOBUF, text);
            FileDescriptorProto file =
                    FileDescriptorProto.parseFrom(Base64.getDecoder().decode(schema.serializedText()));
            Descriptor type = FileDescriptor.buildFrom(file, new FileDescriptor[0])
                    .getMessageTypes()
                    .getFirst();
            RandomValues values = new RandomValues(new Random(seed));
            for (int i = 0; i < VALUES; i++) {
                Message value = values.protobuf(type, 0);
                assertThat(DynamicMessage.parseFrom(type, throughJson(schema, value.toByteArray())))
                        .as("seed %d", seed)
                        .isEqualTo(value);
            }
        }
    }

    @Test
    void json() {
        ParsedSchema schema = SchemaParser.parse(SchemaType.JSON, "{\"minimum\":0}");
        RandomValues values = new RandomValues(new Random(1));
        Stream.concat(
                        Stream.of("-0.0", "1.10", "9007199254740993"),
                        Stream.generate(() -> values.json(0)).limit(SEEDS))
                .forEach(json -> assertThat(throughJson(schema, json.getBytes(UTF_8)))
                        .asString(UTF_8)
                        .isEqualTo(json));
    }
}
