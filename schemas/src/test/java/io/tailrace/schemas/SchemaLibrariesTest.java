// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each type works without the libraries of the others, so that they need not be loaded or even present. */
final class SchemaLibrariesTest {

    /** Runs in a class loader of its own. */
    public static final class RoundTrip implements UnaryOperator<String> {

        @Override
        public String apply(String typeName) {
            SchemaType type = SchemaType.valueOf(typeName);
            ParsedSchema schema = SchemaParser.parse(
                    type,
                    switch (type) {
                        case AVRO -> "{\"type\":\"map\",\"values\":\"int\"}";
                        case JSON -> "{\"required\":[\"a\"]}";
                        case PROTOBUF -> "import 'google/type/date.proto'; message A { optional int32 a = 1; }";
                    });
            return schema.problemsReading(schema, false)
                    + schema.toJson(ByteBuffer.wrap(schema.fromJson("{\"a\":1}", List.of())), List.of());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "AVRO, org.apache.avro.",
        "JSON, com.networknt.",
        "PROTOBUF, com.google.protobuf.|com.squareup.wire.|okio.|kotlin."
    })
    @SuppressWarnings("unchecked")
    void aTypeNeedsOnlyItsOwnLibraries(String type, String packages) throws Exception {
        URL[] ours = Stream.of(SchemaParser.class, RoundTrip.class)
                .map(known -> known.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        ClassLoader libraries = new ClassLoader(getClass().getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (!name.matches("(java.|com.fasterxml.jackson.|" + packages + ").*")) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        };
        try (URLClassLoader loader = new URLClassLoader(ours, libraries)) {
            Object roundTrip =
                    loader.loadClass(RoundTrip.class.getName()).getConstructor().newInstance();
            assertThat(((UnaryOperator<String>) roundTrip).apply(type)).isEqualTo("[]{\"a\":1}");
        }
    }
}
