// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.Edition;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.DescriptorProtos.SymbolVisibility;
import com.google.protobuf.TextFormat;
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumConstantElement;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.ExtensionsElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.GroupElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import com.squareup.wire.schema.internal.parser.ReservedElement;
import com.squareup.wire.schema.internal.parser.RpcElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import kotlin.ranges.IntRange;
import org.jspecify.annotations.Nullable;

/**
 * Converts the text of a {@code .proto} file, parsed by Wire, to a descriptor. Type names and options stay as they are
 * written.
 *
 * <p>A message index counts only the explicit {@code message} blocks. So the implicit types of maps and groups are
 * placed after all explicit ones.
 */
final class ProtoReader {

    static final int MAX_FIELD_NUMBER = (1 << 29) - 1;

    private static final Pattern MAP = Pattern.compile("map<\\s*([^,\\s]+)\\s*,\\s*([^<>\\s]+)\\s*>");
    private static final Map<String, Type> SCALARS = Arrays.stream(Type.values())
            .filter(type -> type != Type.TYPE_MESSAGE && type != Type.TYPE_ENUM && type != Type.TYPE_GROUP)
            .collect(Collectors.toMap(ProtoPrinter::keyword, type -> type));

    private final boolean isProto3;
    private final boolean isEdition;
    private final boolean inSourceOrder;

    /**
     * An element of a message: its position in the text, and the action that adds it to the descriptor. Elements are
     * added in source order.
     */
    private record Part(Location at, Runnable add) {}

    private ProtoReader(boolean isProto3, boolean isEdition, boolean inSourceOrder) {
        this.isProto3 = isProto3;
        this.isEdition = isEdition;
        this.inSourceOrder = inSourceOrder;
    }

    /**
     * @param inSourceOrder true to place the implicit types of maps and groups where they are declared, as protoc does;
     *     false to place them last
     */
    static FileDescriptorProto read(String name, String text, boolean inSourceOrder) {
        Edition edition = ProtoEditions.of(text);
        ProtoFileElement source = ProtoParser.Companion.parse(Location.get(name), ProtoEditions.asProto3(text));
        FileDescriptorProto.Builder file = FileDescriptorProto.newBuilder().setName(name);
        if (edition != null) {
            file.setSyntax("editions").setEdition(edition);
        } else if (source.getSyntax() != null) {
            file.setSyntax(source.getSyntax() == Syntax.PROTO_3 ? "proto3" : "proto2");
        }
        return new ProtoReader(file.getSyntax().equals("proto3"), edition != null, inSourceOrder).file(file, source);
    }

    private FileDescriptorProto file(FileDescriptorProto.Builder file, ProtoFileElement source) {
        if (source.getPackageName() != null) {
            file.setPackage(source.getPackageName());
        }
        file.addAllDependency(source.getImports());
        source.getPublicImports().forEach(path -> file.addPublicDependency(file.getDependencyCount())
                .addDependency(path));
        source.getWeakImports().forEach(path -> file.addWeakDependency(file.getDependencyCount())
                .addDependency(path));
        ProtoOptions.add(source.getOptions(), file);
        for (TypeElement type : source.getTypes()) {
            if (type instanceof MessageElement message) {
                file.addMessageType(message(message));
            } else {
                file.addEnumType(enumeration((EnumElement) type));
            }
        }
        file.addAllExtension(extensions(source.getExtendDeclarations()));
        source.getServices().forEach(service -> file.addService(service(service)));
        return file.build();
    }

    private DescriptorProto message(MessageElement source) {
        DescriptorProto.Builder message = DescriptorProto.newBuilder().setName(source.getName());
        ProtoOptions.add(withoutVisibility(source.getOptions(), message::setVisibility), message);
        List<Part> parts = new ArrayList<>();
        addParts(source.getFields(), source.getGroups(), message, null, parts);
        for (OneOfElement oneof : source.getOneOfs()) {
            addParts(oneof.getFields(), oneof.getGroups(), message, message.getOneofDeclCount(), parts);
            ProtoOptions.add(oneof.getOptions(), message.addOneofDeclBuilder().setName(oneof.getName()));
        }
        for (TypeElement type : source.getNestedTypes()) {
            if (type instanceof MessageElement nested && inSourceOrder) {
                parts.add(new Part(nested.getLocation(), () -> message.addNestedType(message(nested))));
            } else if (type instanceof MessageElement nested) {
                message.addNestedType(message(nested));
            } else {
                message.addEnumType(enumeration((EnumElement) type));
            }
        }
        parts.sort(Comparator.comparingInt((Part part) -> part.at().getLine())
                .thenComparingInt(part -> part.at().getColumn()));
        parts.forEach(part -> part.add().run());
        addOneofsOfOptionalFields(message);
        for (ReservedElement reserved : source.getReserveds()) {
            ranges(reserved.getValues(), message::addReservedName, (first, last) -> message.addReservedRangeBuilder()
                    .setStart(first)
                    .setEnd(last + 1));
        }
        for (ExtensionsElement range : source.getExtensions()) {
            ranges(range.getValues(), name -> {}, (first, last) -> message.addExtensionRangeBuilder()
                    .setStart(first)
                    .setEnd(last + 1));
        }
        return message.addAllExtension(extensions(source.getExtendDeclarations()))
                .build();
    }

    private List<OptionElement> withoutVisibility(List<OptionElement> options, Consumer<SymbolVisibility> visibility) {
        if (!isEdition || options.isEmpty() || !options.get(0).getName().equals(ProtoEditions.VISIBILITY)) {
            return options;
        }
        visibility.accept(
                options.get(0).getValue().equals("export")
                        ? SymbolVisibility.VISIBILITY_EXPORT
                        : SymbolVisibility.VISIBILITY_LOCAL);
        return options.subList(1, options.size());
    }

    private void addParts(
            List<FieldElement> fields,
            List<GroupElement> groups,
            DescriptorProto.Builder message,
            @Nullable Integer oneof,
            List<Part> parts) {
        Consumer<FieldDescriptorProto.Builder> add =
                field -> message.addField(oneof == null ? field : field.setOneofIndex(oneof));
        fields.forEach(field -> parts.add(new Part(field.getLocation(), () -> add.accept(field(field, message)))));
        groups.forEach(group -> parts.add(new Part(group.getLocation(), () -> add.accept(group(group, message)))));
    }

    /**
     * Adds the synthetic oneof that a descriptor needs for each {@code optional} field of proto3. These follow the real
     * oneofs.
     */
    private static void addOneofsOfOptionalFields(DescriptorProto.Builder message) {
        Set<String> taken = new HashSet<>();
        message.getFieldList().forEach(field -> taken.add(field.getName()));
        message.getOneofDeclList().forEach(oneof -> taken.add(oneof.getName()));
        for (FieldDescriptorProto.Builder field : message.getFieldBuilderList()) {
            if (field.getProto3Optional()) {
                String name = field.getName().startsWith("_") ? field.getName() : "_" + field.getName();
                while (!taken.add(name)) {
                    name = "X" + name;
                }
                field.setOneofIndex(message.getOneofDeclCount());
                message.addOneofDeclBuilder().setName(name);
            }
        }
    }

    private FieldDescriptorProto.Builder field(FieldElement source, DescriptorProto.@Nullable Builder message) {
        FieldDescriptorProto.Builder field =
                typed(source.getName(), source.getTag(), source.getType()).setLabel(label(source.getLabel()));
        Matcher map = MAP.matcher(source.getType());
        if (map.matches() && message != null) {
            DescriptorProto.Builder entry = message.addNestedTypeBuilder()
                    .setName(ProtoPrinter.entryName(source.getName()))
                    .addField(typed("key", 1, map.group(1)))
                    .addField(typed("value", 2, map.group(2)));
            entry.getOptionsBuilder().setMapEntry(true);
            field.setLabel(Label.LABEL_REPEATED).setTypeName(entry.getName());
        }
        if (isProto3 && source.getLabel() == Field.Label.OPTIONAL) {
            field.setProto3Optional(true);
        }
        String value = source.getDefaultValue();
        if (value != null) {
            field.setDefaultValue(
                    field.getType() == Type.TYPE_BYTES ? TextFormat.escapeBytes(value.getBytes(ISO_8859_1)) : value);
        }
        if (source.getJsonName() != null) {
            field.setJsonName(source.getJsonName());
        }
        ProtoOptions.add(source.getOptions(), field);
        if (!isEdition
                && field.hasTypeName()
                && ProtoOptions.print(field.getOptions()).equals(List.of(ProtoPrinter.GROUP_OPTION))) {
            field.setType(Type.TYPE_GROUP).clearOptions();
        }
        return field;
    }

    private FieldDescriptorProto.Builder group(GroupElement source, DescriptorProto.Builder message) {
        DescriptorProto.Builder type = message.addNestedTypeBuilder().setName(source.getName());
        source.getFields().forEach(field -> type.addField(field(field, type)));
        return typed(source.getName().toLowerCase(Locale.ROOT), source.getTag(), source.getName())
                .setType(Type.TYPE_GROUP)
                .setLabel(label(source.getLabel()));
    }

    private static FieldDescriptorProto.Builder typed(String name, int number, String type) {
        FieldDescriptorProto.Builder field = FieldDescriptorProto.newBuilder()
                .setName(name)
                .setNumber(number)
                .setLabel(Label.LABEL_OPTIONAL);
        return SCALARS.containsKey(type) ? field.setType(SCALARS.get(type)) : field.setTypeName(type);
    }

    private static Label label(Field.@Nullable Label label) {
        return label == Field.Label.REPEATED
                ? Label.LABEL_REPEATED
                : label == Field.Label.REQUIRED ? Label.LABEL_REQUIRED : Label.LABEL_OPTIONAL;
    }

    private List<FieldDescriptorProto> extensions(List<ExtendElement> blocks) {
        return blocks.stream()
                .flatMap(block -> block.getFields().stream()
                        .map(field ->
                                field(field, null).setExtendee(block.getName()).build()))
                .toList();
    }

    private EnumDescriptorProto enumeration(EnumElement source) {
        EnumDescriptorProto.Builder type = EnumDescriptorProto.newBuilder().setName(source.getName());
        ProtoOptions.add(withoutVisibility(source.getOptions(), type::setVisibility), type);
        for (EnumConstantElement constant : source.getConstants()) {
            ProtoOptions.add(
                    constant.getOptions(),
                    type.addValueBuilder().setName(constant.getName()).setNumber(constant.getTag()));
        }
        for (ReservedElement reserved : source.getReserveds()) {
            // The Wire parser turns "max" into the highest field number, but in an enum it means Integer.MAX_VALUE.
            ranges(reserved.getValues(), type::addReservedName, (first, last) -> type.addReservedRangeBuilder()
                    .setStart(first)
                    .setEnd(last == MAX_FIELD_NUMBER ? Integer.MAX_VALUE : last));
        }
        return type.build();
    }

    private static void ranges(List<Object> values, Consumer<String> names, BiConsumer<Integer, Integer> numbers) {
        for (Object value : values) {
            if (value instanceof Integer number) {
                numbers.accept(number, number);
            } else if (value instanceof IntRange range) {
                numbers.accept(range.getFirst(), range.getLast());
            } else {
                names.accept(value.toString());
            }
        }
    }

    private static ServiceDescriptorProto service(ServiceElement source) {
        ServiceDescriptorProto.Builder service =
                ServiceDescriptorProto.newBuilder().setName(source.getName());
        ProtoOptions.add(source.getOptions(), service);
        for (RpcElement rpc : source.getRpcs()) {
            MethodDescriptorProto.Builder method = service.addMethodBuilder()
                    .setName(rpc.getName())
                    .setInputType(rpc.getRequestType())
                    .setOutputType(rpc.getResponseType());
            if (rpc.getRequestStreaming()) {
                method.setClientStreaming(true);
            }
            if (rpc.getResponseStreaming()) {
                method.setServerStreaming(true);
            }
            ProtoOptions.add(rpc.getOptions(), method);
        }
        return service.build();
    }
}
