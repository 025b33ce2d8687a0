// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Rules of protoc that protobuf-java does not check. */
final class ProtoChecks {

    private static final Set<FieldDescriptor.JavaType> KEY_TYPES = Set.of(
            FieldDescriptor.JavaType.INT,
            FieldDescriptor.JavaType.LONG,
            FieldDescriptor.JavaType.BOOLEAN,
            FieldDescriptor.JavaType.STRING);

    private ProtoChecks() {}

    /**
     * Checks a file against protoc's rules. If {@code all} is false, it checks only the rules that the decoders rely
     * on.
     */
    static void check(FileDescriptor file, boolean all) {
        ProtoLinker.fields(file)
                .forEach(field -> require(
                        field.getNumber() <= ProtoReader.MAX_FIELD_NUMBER,
                        field.getFullName(),
                        "the field number is too large"));
        for (Descriptor message : ProtoLinker.messages(file)) {
            if (ProtoLinker.isMapEntry(message)) {
                checkEntry(message);
            }
            message.getRealOneofs().forEach(oneof -> oneof.getFields()
                    .forEach(field -> require(
                            !field.isRepeated(),
                            field.getFullName(),
                            "a field of a oneof cannot be repeated or a map")));
            if (all) {
                message.getFields().forEach(field -> checkField(message, field));
                message.getEnumTypes().forEach(ProtoChecks::checkEnum);
            }
        }
        if (all) {
            file.getEnumTypes().forEach(ProtoChecks::checkEnum);
        }
    }

    private static void checkEntry(Descriptor entry) {
        List<FieldDescriptor> fields = entry.getFields();
        require(
                fields.stream()
                        .map(field -> field.isRepeated() ? 0 : field.getNumber())
                        .toList()
                        .equals(List.of(1, 2)),
                entry.getFullName(),
                "a map entry needs exactly the fields key = 1 and value = 2");
        require(
                KEY_TYPES.contains(fields.get(0).getJavaType()),
                entry.getFullName(),
                "the key of a map must be an integer, bool or string");
    }

    private static void checkField(Descriptor message, FieldDescriptor field) {
        int number = field.getNumber();
        require(
                !message.isReservedNumber(number) && (number < 19_000 || number > 19_999),
                field.getFullName(),
                "the number " + number + " is reserved");
        require(!message.isReservedName(field.getName()), field.getFullName(), "the name is reserved");
        require(
                !field.hasDefaultValue()
                        || !message.getFile().toProto().getSyntax().equals("proto3"),
                field.getFullName(),
                "proto3 has no explicit default values");
    }

    private static void checkEnum(EnumDescriptor type) {
        require(
                type.isClosed() || type.getValues().get(0).getNumber() == 0,
                type.getFullName(),
                "the first value of a proto3 enum must be 0");
        Set<Integer> numbers = new HashSet<>();
        for (EnumValueDescriptor value : type.getValues()) {
            require(
                    numbers.add(value.getNumber()) || type.getOptions().getAllowAlias(),
                    value.getFullName(),
                    "the number is used twice, without the option allow_alias");
            require(
                    !type.isReservedNumber(value.getNumber()) && !type.isReservedName(value.getName()),
                    value.getFullName(),
                    "the number or name is reserved");
        }
    }

    private static void require(boolean holds, String name, String problem) {
        if (!holds) {
            throw new InvalidSchemaException(name + ": " + problem);
        }
    }
}
