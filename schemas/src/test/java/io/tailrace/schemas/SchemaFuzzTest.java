// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.tailrace.support.TestOptions;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Damaged schemas, payloads and JSON give a result or one of the two exceptions. {@code -Dtailrace.seeds=100000} runs more rounds. */
final class SchemaFuzzTest {

    private static final int FIRST_SEED = TestOptions.seed(0);
    private static final int ROUNDS = TestOptions.seedCount(Boolean.getBoolean("tailrace.test.all") ? 1000 : 150);

    private static final String LOGICAL =
            """
            {"type":"record","name":"R","fields":[
            {"name":"a","type":["null",{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}],"default":null},
            {"name":"b","type":{"type":"fixed","name":"U","size":16,"logicalType":"uuid"},"default":"0123456789abcdef"},
            {"name":"c","type":[{"type":"int","logicalType":"date"},{"type":"long","logicalType":"time-micros"}],"default":1},
            {"name":"d","type":{"type":"fixed","name":"D","size":4,"logicalType":"decimal","precision":9},"default":"0123"}]}""";
    private static final String WELL_KNOWN =
            """
            syntax = "proto3"; import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto";
            import "google/protobuf/duration.proto"; import "confluent/type/decimal.proto";
            message A { google.protobuf.Value a = 1; google.protobuf.Timestamp b = 2; google.protobuf.Duration c = 3; confluent.type.Decimal d = 4; }""";

    @ParameterizedTest
    @EnumSource
    void damagedInputIsRejectedCleanly(SchemaType type) {
        int parsed = 0;
        int decoded = 0;
        for (int seed = FIRST_SEED; seed < FIRST_SEED + ROUNDS; seed++) {
            Random random = new Random(seed * 7919L);
            String original = original(type, seed);
            String text = damagedSchema(type, original, random);
            try {
                ParsedSchema schema = parseOrNull(type, text, random.nextBoolean());
                if (schema != null) {
                    parsed++;
                    assertThat(SchemaParser.parse(type, schema.text(), Map.of(), false)
                                    .text())
                            .isEqualTo(schema.text());
                    assertThat(List.of(schema.normalizedText(), schema.inlinedText(), schema.serializedText()))
                            .doesNotContain("");
                    assertThat(schema.problemsReading(SchemaParser.parse(type, original), false))
                            .doesNotContain("");
                    decoded += decodeAndEncode(schema, random);
                }
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + "\n" + text, e);
            }
        }
        assertThat(parsed).isBetween(ROUNDS / 20, ROUNDS - ROUNDS / 20);
        assertThat(decoded).isGreaterThan(ROUNDS / 20);
    }

    private static String original(SchemaType type, int seed) {
        List<String> special =
                switch (type) {
                    case AVRO -> List.of(LOGICAL);
                    case PROTOBUF ->
                        List.of(
                                ProtobufSchemaTest.ORDERS,
                                ProtobufSchemaTest.OLD_ORDERS,
                                ProtobufSchemaTest.EDITION_2023,
                                WELL_KNOWN);
                    case JSON -> List.of();
                };
        return seed % 5 < special.size() ? special.get(seed % 5) : new RandomSchemas(seed, false).text(type);
    }

    private static String damagedSchema(SchemaType type, String text, Random random) {
        if (type == SchemaType.PROTOBUF && random.nextBoolean()) {
            byte[] descriptor =
                    Base64.getDecoder().decode(SchemaParser.parse(type, text).serializedText());
            return Base64.getEncoder().encodeToString(damaged(descriptor, random));
        }
        return damaged(text, random);
    }

    /** Replaces up to two words or signs with others of the same text. */
    private static String damaged(String text, Random random) {
        String[] words = text.split("\\b|(?<=\\W)");
        for (int left = random.nextInt(3); left > 0; left--) {
            words[random.nextInt(words.length)] = words[random.nextInt(words.length)];
        }
        return String.join("", words);
    }

    private static byte[] damaged(byte[] bytes, Random random) {
        for (int left = random.nextInt(3); left > 0 && bytes.length > 0; left--) {
            bytes[random.nextInt(bytes.length)] = (byte) (random.nextBoolean() ? random.nextInt() : random.nextInt(12));
        }
        return bytes;
    }

    private static @Nullable ParsedSchema parseOrNull(SchemaType type, String text, boolean validate) {
        try {
            return SchemaParser.parse(type, text, Map.of(), validate);
        } catch (InvalidSchemaException e) {
            return null;
        }
    }

    private static int decodeAndEncode(ParsedSchema schema, Random random) {
        int decoded = 0;
        for (int i = 0; i < 20; i++) {
            try {
                byte[] payload = i % 2 == 0
                        ? new byte[random.nextInt(12)]
                        : schema.fromJson(new RandomValues(random).json(0), List.of());
                String json = schema.toJson(ByteBuffer.wrap(damaged(payload, random)), List.of(), 10_000);
                assertThatCode(() -> JsonText.readData(json)).as(json).doesNotThrowAnyException();
                decoded++;
                schema.fromJson(damaged(json, random), List.of());
            } catch (InvalidDataException e) {
                assertThat(e.getMessage()).isNotBlank();
            }
        }
        return decoded;
    }
}
