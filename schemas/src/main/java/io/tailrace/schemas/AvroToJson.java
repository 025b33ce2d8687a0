// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.UUID;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/** Converts Avro's binary encoding to JSON in one pass. No length in the data causes an allocation larger than the data. */
final class AvroToJson {

    private final ByteBuffer in;
    private final JsonOutput out;

    /**
     * Detects union values that need their branch name, because the bare JSON value would be encoded as another branch.
     * Created on first use.
     */
    private @Nullable JsonToAvro encoder;

    private AvroToJson(ByteBuffer in, JsonOutput out) {
        this.in = in;
        this.out = out;
    }

    static String decode(Schema schema, ByteBuffer payload, int maxLength) {
        AvroToJson decoder = new AvroToJson(payload.slice().order(ByteOrder.LITTLE_ENDIAN), new JsonOutput(maxLength));
        if (schema.getType() == Schema.Type.BYTES) {
            // Confluent's serializers write a top-level bytes value without its length.
            decoder.binary(schema, decoder.take(payload.remaining()));
        } else {
            decoder.value(schema);
        }
        if (decoder.in.hasRemaining()) {
            throw new InvalidDataException(decoder.in.remaining() + " bytes follow the end of the Avro data");
        }
        return decoder.out.finish();
    }

    private void value(Schema schema) {
        switch (schema.getType()) {
            case NULL -> out.nothing();
            case BOOLEAN -> out.bool(need(1).get() != 0);
            case INT, LONG -> integer(schema);
            case FLOAT -> out.floating(need(Float.BYTES).getFloat(), true);
            case DOUBLE -> out.floating(need(Double.BYTES).getDouble(), false);
            case STRING -> out.string(string());
            case BYTES -> binary(schema, take(ZigZag.read(in)));
            case FIXED -> binary(schema, take(schema.getFixedSize()));
            case ENUM -> out.string(choice(schema.getEnumSymbols(), "enum"));
            case UNION -> union(schema);
            case RECORD -> record(schema);
            case ARRAY -> array(schema.getElementType());
            case MAP -> map(schema.getValueType());
        }
    }

    /** Writes a union's value as bare JSON, or as {@code {"branch": value}} if the bare value would be ambiguous. */
    private void union(Schema union) {
        Schema branch = choice(union.getTypes(), "union");
        int mark = out.mark();
        value(branch);
        if (mayBeAmbiguous(union, branch)) {
            if (encoder == null) {
                encoder = new JsonToAvro(in.limit() * 10L);
            }
            if (encoder.needsName(union, branch, out.since(mark))) {
                out.wrap(mark, branch.getFullName());
            }
        }
    }

    /**
     * Returns true if a bare JSON value of this branch might also match another branch. This quick test spares common
     * unions a trial encoding.
     */
    private static boolean mayBeAmbiguous(Schema union, Schema branch) {
        Schema.Type type = branch.getType();
        if (type == Schema.Type.NULL || type == Schema.Type.BOOLEAN || type == Schema.Type.ARRAY) {
            return false;
        }
        for (Schema other : union.getTypes()) {
            boolean isRival =
                    switch (other.getType()) {
                        case NULL -> false;
                        case RECORD ->
                            type == Schema.Type.MAP || (type == Schema.Type.RECORD && haveSameFields(branch, other));
                        case ENUM -> true;
                        default -> type != Schema.Type.STRING && type != Schema.Type.RECORD;
                    };
            boolean looksNamed = type == Schema.Type.RECORD
                    && branch.getFields().size() == 1
                    && branch.getField(other.getFullName()) != null;
            if (looksNamed || (isRival && !other.getFullName().equals(branch.getFullName()))) {
                return true;
            }
        }
        return false;
    }

    private static boolean haveSameFields(Schema one, Schema other) {
        return one.getFields().size() == other.getFields().size()
                && one.getFields().stream().allMatch(field -> other.getField(field.name()) != null);
    }

    private void integer(Schema schema) {
        long value = ZigZag.read(in);
        if (schema.getType() == Schema.Type.INT && value != (int) value) {
            throw new InvalidDataException(value + " is too large for an int");
        }
        AvroTime time = AvroTime.of(schema);
        String text = time == null ? null : time.format(value);
        if (text == null) {
            out.integer(value);
        } else {
            out.string(text);
        }
    }

    private void binary(Schema schema, byte[] bytes) {
        if (schema.getLogicalType() instanceof LogicalTypes.Decimal decimal) {
            out.decimal(bytes, decimal.getScale());
        } else if (schema.getLogicalType() instanceof LogicalTypes.Uuid) {
            ByteBuffer halves = ByteBuffer.wrap(bytes);
            out.string(new UUID(halves.getLong(), halves.getLong()).toString());
        } else {
            out.bytes(bytes);
        }
    }

    private void record(Schema schema) {
        out.open('{');
        for (Schema.Field field : schema.getFields()) {
            member(field.name(), field.schema());
        }
        out.close('}');
    }

    private void member(String name, Schema schema) {
        out.name(name);
        try {
            value(schema);
        } catch (InvalidDataException e) {
            throw e.inField(name);
        }
    }

    private void array(Schema items) {
        out.open('[');
        long index = 0;
        for (long left = blockCount(); left > 0; left = left > 1 ? left - 1 : blockCount(), index++) {
            try {
                value(items);
            } catch (InvalidDataException e) {
                throw e.inItem(index);
            }
        }
        out.close(']');
    }

    private void map(Schema values) {
        out.open('{');
        for (long left = blockCount(); left > 0; left = left > 1 ? left - 1 : blockCount()) {
            member(string(), values);
        }
        out.close('}');
    }

    /**
     * Reads the number of items in the next block of an array or map. After a negative count, Avro writes the block's
     * size in bytes, which is skipped.
     */
    private long blockCount() {
        long count = ZigZag.read(in);
        if (count < 0) {
            ZigZag.read(in);
        }
        return Math.abs(Math.max(count, -Long.MAX_VALUE));
    }

    private <T> T choice(List<T> choices, String kind) {
        long index = ZigZag.read(in);
        if (index < 0 || index >= choices.size()) {
            throw new InvalidDataException("the " + kind + " has no position " + index);
        }
        return choices.get((int) index);
    }

    private String string() {
        return new String(take(ZigZag.read(in)), UTF_8);
    }

    private byte[] take(long length) {
        need(length);
        byte[] bytes = new byte[(int) length];
        in.get(bytes);
        return bytes;
    }

    private ByteBuffer need(long length) {
        if (length < 0 || length > in.remaining()) {
            throw new InvalidDataException(
                    "the value has a length of " + length + ", but " + in.remaining() + " bytes remain");
        }
        return in;
    }
}
