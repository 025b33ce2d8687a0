// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.tailrace.schemas.InvalidDataException;
import io.tailrace.schemas.SchemaType;
import java.util.function.Function;
import org.apache.kafka.common.serialization.Serializer;

/**
 * Reads and writes the classes that {@code protoc} generates.
 *
 * <pre>{@code
 * Consumer<String, Order> orders = client.consumer(strings(), new ByteArrayDeserializer())
 *         .decodeValues(registry.values(ProtobufRecords.reader(Order.getDefaultInstance())));
 * Uni<Producer<String, Bill>> bills = registry.latest("bills-value")
 *         .map(schema -> client.producer(strings(), ProtobufRecords.serializer(schema, Bill.getDefaultInstance())));
 * }</pre>
 */
public final class ProtobufRecords {

    private ProtobufRecords() {}

    /** Returns a reader for {@link SchemaRegistryClient#values}. It rejects messages of another name, whose bytes would often parse into wrong fields. */
    @SuppressWarnings("unchecked") // the parser of a message returns that message's class
    public static <T extends Message> Function<SchemaPayload, T> reader(T defaultInstance) {
        String expected = defaultInstance.getDescriptorForType().getFullName();
        return payload -> {
            if (payload.schema().type() != SchemaType.PROTOBUF || !expected.equals(payload.recordName())) {
                throw new InvalidDataException("expected the Protobuf message %s, but the record is %s in %s"
                        .formatted(
                                expected, payload.recordName(), payload.schema().type()));
            }
            try {
                return (T) defaultInstance.getParserForType().parseFrom(payload.bytes());
            } catch (InvalidProtocolBufferException e) {
                throw new InvalidDataException("the payload is not a valid " + expected + ": " + e.getMessage());
            }
        };
    }

    /**
     * Returns a serializer for one message of a registered file.
     *
     * @throws InvalidDataException if the file has no such message
     */
    public static <T extends Message> Serializer<T> serializer(RegisteredSchema schema, T defaultInstance) {
        if (schema.schema().type() != SchemaType.PROTOBUF) {
            throw new InvalidDataException("expected Protobuf, but schema " + schema.id() + " is "
                    + schema.schema().type());
        }
        return schema.message(defaultInstance.getDescriptorForType().getFullName())
                .serializer(Message::toByteArray);
    }
}
