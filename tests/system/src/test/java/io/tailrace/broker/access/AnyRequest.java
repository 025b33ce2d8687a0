// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import java.nio.ByteBuffer;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Builds a request of any of Kafka's APIs from its schema. Each list has one element, and each name and id is that of one topic. */
record AnyRequest(String topic, Uuid topicId, byte resourceType) {

    /** The code of all three in a rule. */
    private static final byte ALLOW_LITERAL_READ = 3;

    ApiMessage of(ApiKeys api, short version) {
        Struct body = (Struct) value("", api.messageType.requestSchemas()[version]);
        ByteBuffer bytes = ByteBuffer.allocate(body.sizeOf());
        body.writeTo(bytes);
        ApiMessage request = api.messageType.newRequest();
        request.read(new ByteBufferAccessor(bytes.flip()), version);
        return request;
    }

    private Object value(String name, Type type) {
        if (type instanceof Schema schema) {
            Struct struct = new Struct(schema);
            for (BoundField field : schema.fields()) {
                struct.set(field, value(field.def.name, field.def.type));
            }
            return struct;
        } else if (type instanceof TaggedFields) {
            return new TreeMap<>();
        } else if (type.isArray()) {
            return name.matches("forgotten.*|configuration_keys")
                    ? new Object[0]
                    : new Object[] {value(name, type.arrayElementType().orElseThrow())};
        }
        int number = name.matches(".*max_(bytes|records)|.*limit|batch_size")
                ? 100_000
                : name.matches("acks|replica_id|timestamp|(.*leader|last_fetched)_epoch") ? -1 : 0;
        return switch (type.toString().replaceAll("COMPACT_|NULLABLE_", "")) {
            case "STRING" -> topic;
            case "UUID" -> topicId;
            case "BOOLEAN" -> false;
            case "INT8" ->
                name.contains("resource_type")
                        ? resourceType
                        : name.matches("operation|permission_type|.*pattern_type.*") ? ALLOW_LITERAL_READ : (byte) 0;
            case "INT16" -> (short) number;
            case "INT32", "UINT16" -> number;
            case "INT64" -> (long) number;
            case "FLOAT64" -> 0.0;
            case "BYTES" -> ByteBuffer.allocate(0);
            case "RECORDS" -> MemoryRecords.EMPTY;
            default -> throw new IllegalArgumentException(type.toString());
        };
    }
}
