// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The wire format that links a record's key or value to its schema. No method changes the position of a buffer.
 *
 * <p>Either the payload has a prefix (byte 0 and the schema id), or the record has a header (byte 1 and the GUID). For
 * Protobuf, the message index follows the id or GUID. Readers check the header first.
 *
 * @param messageIndex the path of a Protobuf message in its file, outermost index first; empty for the other types
 */
public record SchemaFrame(List<Integer> messageIndex, ByteBuffer payload) {

    public static final String KEY_HEADER = "__key_schema_id";
    public static final String VALUE_HEADER = "__value_schema_id";
    public static final int NO_ID = -1;

    private static final int ID_LENGTH = 5;
    private static final int GUID_LENGTH = 17;
    private static final List<Integer> FIRST_MESSAGE = List.of(0);

    /** The schema id at the start of a key, value or header, or {@link #NO_ID}. Allocates nothing. */
    public static int id(ByteBuffer bytes) {
        return id(bytes, bytes.position(), bytes.remaining());
    }

    /** Like {@link #id(ByteBuffer)}, for a range of a larger buffer. */
    public static int id(ByteBuffer bytes, int offset, int length) {
        if (length < ID_LENGTH || bytes.get(offset) != 0) {
            return NO_ID;
        }
        int id = bytes.getInt(offset + 1);
        return Math.max(NO_ID, bytes.order() == ByteOrder.BIG_ENDIAN ? id : Integer.reverseBytes(id));
    }

    /** The GUID in a header, or null if the header has none. */
    public static @Nullable UUID guid(ByteBuffer header) {
        ByteBuffer bytes = header.slice();
        return bytes.remaining() < GUID_LENGTH || bytes.get() != 1 ? null : new UUID(bytes.getLong(), bytes.getLong());
    }

    /**
     * Splits a key or value that starts with a schema id.
     *
     * @throws InvalidDataException if the frame is malformed
     */
    public static SchemaFrame read(SchemaType type, ByteBuffer framed) {
        if (id(framed) == NO_ID) {
            throw new InvalidDataException("the data does not start with a zero byte and a schema id");
        }
        ByteBuffer rest = framed.slice().position(ID_LENGTH);
        return new SchemaFrame(readIndex(type, rest), rest.slice());
    }

    /**
     * Reads the frame of a record that names its schema in a header.
     *
     * @throws InvalidDataException if the header is malformed
     */
    public static SchemaFrame read(SchemaType type, ByteBuffer header, ByteBuffer payload) {
        boolean hasId = id(header) != NO_ID;
        if (!hasId && guid(header) == null) {
            throw new InvalidDataException("the schema header has neither a GUID nor an id");
        }
        return new SchemaFrame(readIndex(type, header.slice().position(hasId ? ID_LENGTH : GUID_LENGTH)), payload);
    }

    /** Returns a key or value: the id, for Protobuf the index, and the payload. */
    public static byte[] write(SchemaType type, int id, List<Integer> messageIndex, byte[] payload) {
        byte[] index = indexBytes(type, messageIndex);
        return ByteBuffer.allocate(ID_LENGTH + index.length + payload.length)
                .put((byte) 0)
                .putInt(id)
                .put(index)
                .put(payload)
                .array();
    }

    /** Returns the value for {@link #KEY_HEADER} or {@link #VALUE_HEADER}. */
    public static byte[] header(SchemaType type, UUID guid, List<Integer> messageIndex) {
        byte[] index = indexBytes(type, messageIndex);
        return ByteBuffer.allocate(GUID_LENGTH + index.length)
                .put((byte) 1)
                .putLong(guid.getMostSignificantBits())
                .putLong(guid.getLeastSignificantBits())
                .put(index)
                .array();
    }

    private static List<Integer> readIndex(SchemaType type, ByteBuffer bytes) {
        if (type != SchemaType.PROTOBUF) {
            return List.of();
        }
        int count = readPosition(bytes);
        if (count == 0) {
            return FIRST_MESSAGE;
        }
        if (count > JsonText.MAX_DEPTH) {
            throw new InvalidDataException("the message index has " + count + " levels");
        }
        Integer[] index = new Integer[count];
        Arrays.setAll(index, level -> readPosition(bytes));
        return List.of(index);
    }

    private static int readPosition(ByteBuffer bytes) {
        long position = bytes.hasRemaining() ? ZigZag.read(bytes) : -1;
        if (position < 0 || position > Integer.MAX_VALUE) {
            throw new InvalidDataException("the message index is malformed");
        }
        return (int) position;
    }

    private static byte[] indexBytes(SchemaType type, List<Integer> index) {
        if (type != SchemaType.PROTOBUF) {
            return new byte[0];
        }
        if (index.isEmpty() || index.equals(FIRST_MESSAGE)) {
            return new byte[1];
        }
        PayloadBuffer out = new PayloadBuffer();
        ZigZag.write(index.size(), out);
        index.forEach(position -> ZigZag.write(position, out));
        return out.toByteArray();
    }
}
