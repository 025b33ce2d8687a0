// SPDX-License-Identifier: Apache-2.0

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.SchemaBuilder;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumWriter;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecord;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecordBuilder;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;
import org.apache.flink.formats.avro.registry.confluent.ConfluentSchemaRegistryCoder;

/**
 * Flink's Avro coder, with Confluent's Java client inside. {@code write URL} prints a record; {@code read URL FILE} prints the values of the records
 * in a file.
 */
public class FlinkCoder {

    public static void main(String[] args) throws Exception {
        var coder = new ConfluentSchemaRegistryCoder("java-AVRO-value", new CachedSchemaRegistryClient(args[1], 10));
        if (args[0].equals("write")) {
            Schema address = SchemaBuilder.record("shop.Address").fields().requiredString("city").endRecord();
            Schema order = SchemaBuilder.record("shop.Order").fields().requiredString("client").name("to").type(address).noDefault().endRecord();
            GenericRecord to = new GenericRecordBuilder(address).set("city", "Köln").build();
            GenericRecord record = new GenericRecordBuilder(order).set("client", "java").set("to", to).build();
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            coder.writeSchema(order, bytes);
            new GenericDatumWriter<>(order).write(record, EncoderFactory.get().directBinaryEncoder(bytes, null));
            System.out.println("AVRO java " + HexFormat.of().formatHex(bytes.toByteArray()));
            return;
        }
        for (String line : Files.readAllLines(Path.of(args[2]))) {
            ByteArrayInputStream bytes = new ByteArrayInputStream(HexFormat.of().parseHex(line.split(" ")[2]));
            GenericRecord order = new GenericDatumReader<GenericRecord>(coder.readSchema(bytes)).read(null, DecoderFactory.get().binaryDecoder(bytes, null));
            System.out.println("AVRO " + order.get("client") + " " + ((GenericRecord) order.get("to")).get("city"));
        }
    }
}
