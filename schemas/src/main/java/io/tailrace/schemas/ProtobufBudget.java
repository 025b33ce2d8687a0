// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory for the objects of one Protobuf record. Two bytes of data can become a message of hundreds of
 * bytes.
 */
final class ProtobufBudget {

    private static final int BYTES_PER_MESSAGE = 160;
    private static final int BYTES_PER_FIELD = 4;
    private static final int BYTES_PER_VALUE = 24;

    private long bytesLeft;

    /** @param maxJsonLength the maximum length of the record's JSON; the budget grows in proportion to it */
    ProtobufBudget(int maxJsonLength) {
        bytesLeft = Math.max(8 << 20, 4L * maxJsonLength);
    }

    void addMessage(Descriptor type) {
        spend(BYTES_PER_MESSAGE + (long) BYTES_PER_FIELD * type.toProto().getFieldCount());
    }

    /** Charges the memory that parsing a payload would allocate, without parsing it. */
    void addPayload(Descriptor type, ByteBuffer payload) throws IOException {
        scan(type, CodedInputStream.newInstance(payload.slice()), 0);
    }

    /** @param type null for an unknown group */
    private void scan(@Nullable Descriptor type, CodedInputStream in, int depth) throws IOException {
        if (depth > JsonText.MAX_DEPTH) {
            throw JsonOutput.tooDeep();
        }
        if (type != null) {
            addMessage(type);
        }
        for (int tag = in.readTag();
                tag != 0 && WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_END_GROUP;
                tag = in.readTag()) {
            FieldDescriptor field = type == null ? null : type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            boolean hasLength = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            spend(field == null ? BYTES_PER_MESSAGE : BYTES_PER_VALUE);
            if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_START_GROUP) {
                scan(
                        field != null && field.getType() == FieldDescriptor.Type.GROUP ? field.getMessageType() : null,
                        in,
                        depth + 1);
            } else if (hasLength && field != null && field.getType() == FieldDescriptor.Type.MESSAGE) {
                int outerLimit = in.pushLimit(in.readRawVarint32());
                scan(field.getMessageType(), in, depth + 1);
                in.popLimit(outerLimit);
            } else {
                int start = in.getTotalBytesRead();
                in.skipField(tag);
                spend(
                        hasLength && field != null && field.isPackable()
                                ? (long) BYTES_PER_VALUE * (in.getTotalBytesRead() - start)
                                : 0);
            }
        }
    }

    private void spend(long bytes) {
        bytesLeft -= bytes;
        if (bytesLeft < 0) {
            throw new InvalidDataException("the record has too many values to convert");
        }
    }
}
