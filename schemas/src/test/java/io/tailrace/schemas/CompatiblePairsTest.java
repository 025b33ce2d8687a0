// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.tailrace.support.TestOptions;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A pair of schemas that is reported compatible really reads the other's data. The libraries write and read the data, without our code.
 *
 * <p>{@code -Dtailrace.seeds=10000} runs more pairs.
 */
final class CompatiblePairsTest {

    private static final int PAIRS = TestOptions.seedCount(Boolean.getBoolean("tailrace.test.all") ? 300 : 50);
    private static final int VALUES = 10;
    private static final int JSON_VALUES = 150;

    private record Pair(
            String readerText, String writerText, ParsedSchema reader, ParsedSchema writer, boolean isCompatible) {}

    @ParameterizedTest
    @EnumSource
    void compatibleSchemasReadTheData(SchemaType type) {
        int compatible = 0;
        int rejected = 0;
        for (long seed = TestOptions.seed(0); compatible + rejected < PAIRS; seed++) {
            String written = new RandomSchemas(seed, false).text(type);
            String read = new RandomSchemas(seed, true).text(type);
            if (read.equals(written)) {
                continue;
            }
            try {
                ParsedSchema reader = SchemaParser.parse(type, read);
                ParsedSchema writer = SchemaParser.parse(type, written);
                assertThat(SchemaParser.parse(type, writer.normalizedText()).problemsReading(writer, false))
                        .isEmpty();
                Pair pair = new Pair(
                        read,
                        written,
                        reader,
                        writer,
                        reader.problemsReading(writer, false).isEmpty());
                RandomValues values = new RandomValues(new Random(seed));
                switch (type) {
                    case AVRO -> avro(pair, values);
                    case JSON -> json(pair, values);
                    case PROTOBUF -> protobuf(pair, values);
                }
                compatible += pair.isCompatible() ? 1 : 0;
                rejected += pair.isCompatible() ? 0 : 1;
            } catch (Exception | AssertionError e) {
                throw new AssertionError("seed " + seed + "\nwriter " + written + "\nreader " + read, e);
            }
        }
        System.out.println(type + ": " + compatible + " compatible pairs, " + rejected + " rejected");
        assertThat(List.of(compatible, rejected)).allMatch(count -> count > PAIRS / 10);
    }

    private static void avro(Pair pair, RandomValues values) throws IOException {
        Schema writer = new Schema.Parser().parse(pair.writerText());
        Schema reader = pair.isCompatible() ? new Schema.Parser().parse(pair.readerText()) : writer;
        for (int i = 0; i < VALUES; i++) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            new GenericDatumWriter<>(writer)
                    .write(values.avro(writer, 0), EncoderFactory.get().directBinaryEncoder(out, null));
            assertThat(readAvro(writer, reader, out.toByteArray())).isNotNull();
            assertThat(readAvro(writer, writer, throughJson(pair.writer(), out.toByteArray()))
                            .toString())
                    .isEqualTo(readAvro(writer, writer, out.toByteArray()).toString());
        }
    }

    /** From a stream: for an array of bytes, Avro checks the size of items by the reader's type, and rejects int to double. */
    private static Object readAvro(Schema writer, Schema reader, byte[] payload) throws IOException {
        return new GenericDatumReader<>(writer, reader)
                .read(
                        null,
                        DecoderFactory.get()
                                .directBinaryDecoder(new BufferedInputStream(new ByteArrayInputStream(payload)), null));
    }

    private static byte[] throughJson(ParsedSchema schema, byte[] payload) {
        return schema.fromJson(schema.toJson(ByteBuffer.wrap(payload), List.of()), List.of());
    }

    private static void protobuf(Pair pair, RandomValues values) throws Exception {
        Descriptor writer = firstMessage(pair.writer());
        Descriptor reader = firstMessage(pair.reader());
        for (int i = 0; i < VALUES; i++) {
            Message written = values.protobuf(writer, 0);
            assertThat(DynamicMessage.parseFrom(writer, throughJson(pair.writer(), written.toByteArray())))
                    .isEqualTo(written);
            if (pair.isCompatible()) {
                assertNothingIsLost(written, DynamicMessage.parseFrom(reader, written.toByteArray()));
            }
        }
    }

    private static Descriptor firstMessage(ParsedSchema schema) throws Exception {
        FileDescriptorProto file =
                FileDescriptorProto.parseFrom(Base64.getDecoder().decode(schema.serializedText()));
        return FileDescriptor.buildFrom(file, new FileDescriptor[0])
                .getMessageTypes()
                .getFirst();
    }

    /** Protobuf hides most mismatches: it moves a field to the unknown ones, or replaces it with another of its oneof. */
    private static void assertNothingIsLost(Message written, Message read) {
        written.getAllFields().forEach((field, value) -> {
            FieldDescriptor known = read.getDescriptorForType().findFieldByNumber(field.getNumber());
            if (known == null
                    || (known.getType() == FieldDescriptor.Type.ENUM
                            && known.getEnumType().isClosed())) {
                return;
            }
            assertThat(read.getUnknownFields().hasField(field.getNumber()))
                    .as(field + " is unknown")
                    .isFalse();
            assertThat(!known.hasPresence() || read.hasField(known))
                    .as(field + " is present")
                    .isTrue();
            if (value instanceof Message inner && read.getField(known) instanceof Message innerRead) {
                assertNothingIsLost(inner, innerRead);
            }
        });
    }

    private static void json(Pair pair, RandomValues values) throws IOException {
        ObjectMapper mapper = new ObjectMapper();
        SchemaRegistry library = SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_7);
        com.networknt.schema.Schema writer = library.getSchema(mapper.readTree(pair.writerText()));
        com.networknt.schema.Schema reader = library.getSchema(mapper.readTree(pair.readerText()));
        for (int i = 0; i < (pair.isCompatible() ? JSON_VALUES : VALUES); i++) {
            String json = values.json(0);
            JsonNode value = mapper.readTree(json);
            boolean isValid = writer.validate(value).isEmpty();
            if (i < VALUES) {
                assertThat(accepts(pair.writer(), json)).as(json).isEqualTo(isValid);
            }
            if (isValid && pair.isCompatible()) {
                assertThat(reader.validate(value)).as(json).isEmpty();
            }
        }
    }

    private static boolean accepts(ParsedSchema schema, String json) {
        try {
            return schema.fromJson(json, List.of()).length > 0;
        } catch (InvalidDataException e) {
            return false;
        }
    }
}
