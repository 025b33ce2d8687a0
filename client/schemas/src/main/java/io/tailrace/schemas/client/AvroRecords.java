// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.client;

import io.smallrye.mutiny.Uni;
import io.tailrace.schemas.InvalidDataException;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Function;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DatumReader;
import org.apache.avro.io.DatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.specific.SpecificData;
import org.apache.avro.specific.SpecificDatumReader;
import org.apache.avro.specific.SpecificDatumWriter;
import org.apache.avro.specific.SpecificRecord;
import org.apache.kafka.common.serialization.Serializer;

/**
 * Reads and writes the classes that Avro's compiler generates.
 *
 * <pre>{@code
 * Consumer<String, Order> orders = client.consumer(strings(), new ByteArrayDeserializer())
 *         .decodeValues(registry.values(AvroRecords.reader(Order.class)));
 * Uni<Producer<String, Bill>> bills = AvroRecords.serializer(registry, "bills-value", Bill.class)
 *         .map(serializer -> client.producer(strings(), serializer));
 * }</pre>
 */
public final class AvroRecords {

    private AvroRecords() {}

    /** Returns a reader for {@link SchemaRegistryClient#values}. Avro's rules resolve each writer's schema against the schema of the class. */
    public static <T extends SpecificRecord> Function<SchemaPayload, T> reader(Class<T> type) {
        Schema expected = schemaOf(type);
        SpecificData model = new GeneratedClasses(type);
        Function<SchemaPayload, Object> reader =
                reading(written -> new SpecificDatumReader<>(written, expected, model));
        return reader.andThen(type::cast);
    }

    /** Returns a reader of generic records, each with its writer's schema. */
    public static Function<SchemaPayload, GenericRecord> genericReader() {
        return reading(GenericDatumReader::new);
    }

    /** Registers the schema of the class, or finds it in the subject, and returns a serializer that never blocks. */
    public static <T extends SpecificRecord> Uni<Serializer<T>> serializer(
            SchemaRegistryClient registry, String subject, Class<T> type) {
        Schema schema = schemaOf(type);
        DatumWriter<T> writer = new SpecificDatumWriter<>(schema, new GeneratedClasses(type));
        return registry.register(subject, SchemaType.AVRO, schema.toString())
                .map(registered -> registered.serializer(record -> write(writer, record)));
    }

    private static Schema schemaOf(Class<? extends SpecificRecord> type) {
        try {
            return type.getConstructor().newInstance().getSchema();
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(type.getName() + " needs a public constructor without parameters", e);
        }
    }

    private static <T> Function<SchemaPayload, T> reading(Function<Schema, DatumReader<T>> newReader) {
        // Weak keys: an entry goes when the registry client has evicted its schema.
        Map<ParsedSchema, DatumReader<T>> readers = Collections.synchronizedMap(new WeakHashMap<>());
        return payload -> {
            ParsedSchema written = payload.schema();
            if (written.type() != SchemaType.AVRO) {
                throw new InvalidDataException("expected Avro, but the record's schema is " + written.type());
            }
            return read(
                    readers.computeIfAbsent(
                            written,
                            first -> newReader.apply(new Schema.Parser()
                                    .setValidateDefaults(false)
                                    .parse(written.inlinedText()))),
                    payload.bytes());
        };
    }

    private static <T> T read(DatumReader<T> reader, ByteBuffer payload) {
        byte[] bytes = new byte[payload.remaining()];
        payload.get(bytes);
        try {
            return reader.read(null, DecoderFactory.get().binaryDecoder(bytes, null));
        } catch (IOException e) {
            throw new InvalidDataException("the payload does not match its Avro schema: " + e);
        }
    }

    private static <T> byte[] write(DatumWriter<T> writer, T record) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        BinaryEncoder encoder = EncoderFactory.get().directBinaryEncoder(bytes, null);
        try {
            writer.write(record, encoder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /**
     * Loads the generated classes of a schema. Avro itself loads only classes that a system property declares as trusted, and otherwise fails at
     * the first record. Here the program has named the class, and a writer's schema cannot add another.
     */
    private static final class GeneratedClasses extends SpecificData {

        private final Map<String, Class<?>> classes = new HashMap<>();

        GeneratedClasses(Class<? extends SpecificRecord> type) {
            super(type.getClassLoader());
            SpecificData.getForClass(type).getConversions().forEach(this::addLogicalTypeConversion);
            add(schemaOf(type));
        }

        private void add(Schema schema) {
            switch (schema.getType()) {
                case RECORD -> {
                    if (!classes.containsKey(schema.getFullName())) {
                        load(schema);
                        schema.getFields().forEach(field -> add(field.schema()));
                    }
                }
                case ENUM, FIXED -> load(schema);
                case ARRAY -> add(schema.getElementType());
                case MAP -> add(schema.getValueType());
                case UNION -> schema.getTypes().forEach(this::add);
                default -> {}
            }
        }

        private void load(Schema schema) {
            try {
                classes.put(schema.getFullName(), Class.forName(getClassName(schema), false, getClassLoader()));
            } catch (ClassNotFoundException e) {
                throw new IllegalArgumentException("there is no generated class for " + schema.getFullName(), e);
            }
        }

        @Override
        public Class<?> getClass(Schema schema) {
            Class<?> known = classes.get(schema.getFullName());
            return known != null ? known : super.getClass(schema);
        }
    }
}
