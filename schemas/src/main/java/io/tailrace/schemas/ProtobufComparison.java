// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks that the messages of one {@code .proto} file can read those of another. Fields match by number, messages by
 * name. It accepts the same changes as Confluent's registry, or with {@code needsProof} only provably safe ones.
 */
final class ProtobufComparison {

    private final SchemaComparison comparison;
    private final boolean needsProof;
    private final Set<List<Descriptor>> seen = new HashSet<>();
    private final Deque<List<Descriptor>> waiting = new ArrayDeque<>();

    ProtobufComparison(SchemaComparison comparison, boolean needsProof) {
        this.needsProof = needsProof;
        this.comparison = comparison;
    }

    void compare(FileDescriptor reader, FileDescriptor writer) {
        if (!reader.getPackage().equals(writer.getPackage())) {
            comparison.report(
                    "",
                    "the reader's package is '" + reader.getPackage() + "', the writer's is '" + writer.getPackage()
                            + "'");
            return;
        }
        Map<String, Descriptor> readable = new HashMap<>();
        ProtoLinker.messages(reader).forEach(message -> readable.put(message.getFullName(), message));
        for (Descriptor written : ProtoLinker.messages(writer)) {
            if (ProtoLinker.isMapEntry(written)) {
                continue;
            }
            Descriptor read = readable.get(written.getFullName());
            if (read == null) {
                comparison.report("", "the reader lacks the writer's message " + written.getFullName());
            } else {
                add(read, written);
            }
        }
        while (!waiting.isEmpty()) {
            List<Descriptor> pair = waiting.remove();
            messages(pair.get(0), pair.get(1));
        }
    }

    private void add(Descriptor reader, Descriptor writer) {
        if (seen.add(List.of(reader, writer))) {
            waiting.add(List.of(reader, writer));
        }
    }

    private void messages(Descriptor reader, Descriptor writer) {
        comparison.spend(1L + reader.getFields().size() + writer.getFields().size());
        for (FieldDescriptor read : reader.getFields()) {
            FieldDescriptor written = writer.findFieldByNumber(read.getNumber());
            if (read.isRequired() && (written == null || (needsProof && !written.isRequired()))) {
                comparison.report(read.getFullName(), "the reader requires the field, and the writer does not");
            }
            if (written != null) {
                fields(read, written);
            }
        }
        reader.getRealOneofs().forEach(oneof -> oneof(oneof, writer));
        Set<String> oneofs =
                reader.getRealOneofs().stream().map(OneofDescriptor::getName).collect(Collectors.toSet());
        for (FieldDescriptor written : writer.getFields()) {
            FieldDescriptor read = reader.findFieldByNumber(written.getNumber());
            String oneof = oneofName(written);
            if (oneofs.contains(oneof)
                    && (read == null || (!needsProof && !oneofName(read).equals(oneof)))) {
                comparison.report(written.getFullName(), "the reader's oneof '" + oneof + "' lacks the field");
            }
            if (!needsProof && read == null && written.isRequired()) {
                comparison.report(written.getFullName(), "the reader lacks the writer's required field");
            }
        }
    }

    private static String oneofName(FieldDescriptor field) {
        OneofDescriptor oneof = field.getRealContainingOneof();
        return oneof == null ? "" : oneof.getName();
    }

    /**
     * Reports a problem if the writer can set two fields of the reader's oneof at once, because the reader would keep
     * only one.
     */
    private void oneof(OneofDescriptor oneof, Descriptor writer) {
        Set<Object> choices = new HashSet<>();
        for (FieldDescriptor read : oneof.getFields()) {
            FieldDescriptor written = writer.findFieldByNumber(read.getNumber());
            if (written != null && choices.add(choice(written)) && choices.size() > 1) {
                comparison.report(
                        read.getFullName(),
                        "the writer can set the field together with another field of the reader's oneof '"
                                + oneof.getName() + "'");
            }
        }
    }

    /**
     * Returns a key that is equal for fields that the writer cannot set together. Confluent's registry allows merging
     * oneofs, so all oneofs of a message share a key unless {@code needsProof} is set.
     */
    private Object choice(FieldDescriptor written) {
        OneofDescriptor oneof = written.getRealContainingOneof();
        if (oneof == null) {
            return written;
        }
        return needsProof ? oneof : written.getContainingType();
    }

    private void fields(FieldDescriptor read, FieldDescriptor written) {
        if (!encoding(read).equals(encoding(written))) {
            comparison.report(
                    read.getFullName(),
                    "the reader's " + typeName(read) + " cannot read the writer's " + typeName(written));
        } else if (read.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            add(read.getMessageType(), written.getMessageType());
        } else if (!needsProof) {
            labels(read, written);
        } else if (written.isPackable() && !read.isRepeated()) {
            comparison.report(
                    read.getFullName(),
                    "the reader's single value cannot read the writer's repeated " + typeName(written));
        } else if (read.isRequired()
                && read.getType() == FieldDescriptor.Type.ENUM
                && !hasAllValues(read.getEnumType(), written)) {
            comparison.report(
                    read.getFullName(), "the reader requires the field, and its enum lacks values of the writer");
        }
    }

    /**
     * Reports a numeric field whose label (optional, required or repeated) differs between reader and writer. A field
     * without a label matches any label.
     */
    private void labels(FieldDescriptor read, FieldDescriptor written) {
        String after = label(read);
        String before = label(written);
        if (!encoding(read).equals("bytes") && !after.isEmpty() && !before.isEmpty() && !after.equals(before)) {
            comparison.report(read.getFullName(), "the reader's number is " + after + ", the writer's is " + before);
        }
    }

    private static String label(FieldDescriptor field) {
        if (field.isRepeated() || field.isRequired()) {
            return field.isRepeated() ? "repeated" : "required";
        }
        return field.hasPresence() && field.getRealContainingOneof() == null ? "optional" : "";
    }

    private boolean hasAllValues(EnumDescriptor read, FieldDescriptor written) {
        if (written.getType() != FieldDescriptor.Type.ENUM) {
            return false;
        }
        List<EnumValueDescriptor> values = written.getEnumType().getValues();
        comparison.spend(values.size());
        return values.stream().allMatch(value -> read.findValueByNumber(value.getNumber()) != null);
    }

    /** Returns the name of a field's wire encoding. Fields with the same encoding are compatible. */
    private String encoding(FieldDescriptor field) {
        return switch (field.getType()) {
            case INT32, INT64, UINT32, UINT64, BOOL, ENUM -> "varint";
            case SINT32, SINT64 -> "zigzag";
            case FIXED32, SFIXED32 -> "fixed32";
            case FIXED64, SFIXED64 -> "fixed64";
            case STRING, BYTES -> "bytes";
            case FLOAT, DOUBLE -> typeName(field);
            case MESSAGE, GROUP ->
                needsProof || field.isMapField()
                        ? typeName(field)
                        : field.getType() + " " + nameInPackage(field.getMessageType());
        };
    }

    private static String nameInPackage(Descriptor message) {
        String prefix = message.getFile().getPackage();
        return message.getFullName().substring(prefix.isEmpty() ? 0 : prefix.length() + 1);
    }

    private static String typeName(FieldDescriptor field) {
        String kind = ProtoPrinter.keyword(field.getType().toProto());
        return switch (field.getJavaType()) {
            case MESSAGE ->
                field.isMapField() ? "map" : kind + " " + field.getMessageType().getFullName();
            case ENUM -> kind + " " + field.getEnumType().getFullName();
            default -> kind;
        };
    }
}
