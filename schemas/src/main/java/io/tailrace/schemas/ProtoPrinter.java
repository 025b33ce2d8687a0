// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.DescriptorProtos.SymbolVisibility;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prints a descriptor as a {@code .proto} file, in the layout of Confluent's registry, because a schema's GUID is the
 * hash of this text.
 *
 * <p>Clients find a record's type by counting the {@code message} blocks of the text. So a map or group is printed as a
 * field only if no other nested message follows it. Otherwise its implicit type is printed as a {@code message} block,
 * which preserves the indexes.
 */
final class ProtoPrinter {

    /**
     * The option that marks a field as a group if the group's type is printed as a separate message. proto2 has no
     * syntax for that.
     */
    static final String GROUP_OPTION = "features.message_encoding = DELIMITED";

    private static final int MAX_DEPTH = 40;

    enum Style {
        /** Prints each map as the author wrote it: as {@code map<>}, or with an explicit entry message. */
        SOURCE,
        /** Prints the entry type of each map as an explicit message, as Confluent's registry does for a descriptor. */
        DESCRIPTOR,
        /** Prefers {@code map<>}, and omits the default syntax. */
        COMPACT,
        /** Like COMPACT, and also sorts the elements whose order has no meaning. */
        NORMAL
    }

    private final StringBuilder text = new StringBuilder();
    private final FileDescriptorProto file;
    private final Style style;
    private final boolean renumbers;
    private int depth;

    private ProtoPrinter(FileDescriptorProto file, Style style, boolean renumbers) {
        this.file = file;
        this.style = style;
        this.renumbers = renumbers;
    }

    /**
     * @param renumbers true to always print maps and groups as fields, even if that changes the indexes of later nested
     *     messages
     */
    static String print(FileDescriptorProto file, Style style, boolean renumbers) {
        ProtoPrinter printer = new ProtoPrinter(file, style, renumbers);
        printer.file();
        return printer.text.isEmpty() ? "syntax = \"proto2\";\n" : printer.text.toString();
    }

    private void file() {
        if (file.hasEdition()) {
            line("edition = \"" + keyword(file.getEdition()) + "\";");
        } else if (isProto3()
                || (file.getSyntax().equals("proto2") && (style == Style.SOURCE || style == Style.DESCRIPTOR))) {
            line("syntax = \"" + file.getSyntax() + "\";");
        }
        if (!file.getPackage().isEmpty()) {
            line("package " + file.getPackage() + ";");
        }
        section(imports(), this::line);
        section(optionLines(file.getOptions()), this::line);
        types(file.getMessageTypeList(), file.getEnumTypeList());
        extensions(file.getExtensionList());
        section(file.getServiceList(), this::service);
    }

    private boolean isProto3() {
        return file.getSyntax().equals("proto3");
    }

    private List<String> imports() {
        Map<Integer, String> kinds = new HashMap<>();
        file.getWeakDependencyList().forEach(i -> kinds.put(i, "weak "));
        file.getPublicDependencyList().forEach(i -> kinds.put(i, "public "));
        Stream<String> imports = IntStream.range(0, file.getDependencyCount())
                .mapToObj(
                        i -> "import " + kinds.getOrDefault(i, "") + ProtoOptions.quoted(file.getDependency(i)) + ";");
        return (style == Style.NORMAL ? imports.sorted().distinct() : imports).toList();
    }

    private void types(List<DescriptorProto> messages, List<EnumDescriptorProto> enums) {
        if (!messages.isEmpty() || !enums.isEmpty()) {
            separate();
        }
        messages.forEach(message ->
                block(modifier(message.getVisibility()) + "message " + message.getName(), () -> body(message)));
        enums.forEach(this::enumeration);
    }

    private static String modifier(SymbolVisibility visibility) {
        return visibility == SymbolVisibility.VISIBILITY_UNSET ? "" : keyword(visibility) + " ";
    }

    private void body(DescriptorProto message) {
        Stream<String> reserved =
                sorted(message.getReservedRangeList(), DescriptorProto.ReservedRange::getStart).stream()
                        .map(range -> range(range.getStart(), range.getEnd() - 1, ProtoReader.MAX_FIELD_NUMBER));
        section(reservedLines(reserved, message.getReservedNameList()), this::line);
        section(optionLines(message.getOptions()), this::line);

        Map<Integer, DescriptorProto> inline = inlineTypes(message);
        List<FieldDescriptorProto> plain = new ArrayList<>();
        List<FieldDescriptorProto> groups = new ArrayList<>();
        Map<Integer, List<FieldDescriptorProto>> oneofs = new LinkedHashMap<>();
        for (FieldDescriptorProto field : sorted(message.getFieldList(), FieldDescriptorProto::getNumber)) {
            if (isInOneof(field)) {
                oneofs.computeIfAbsent(field.getOneofIndex(), any -> new ArrayList<>())
                        .add(field);
            } else {
                (field.getType() == Type.TYPE_GROUP && inline.containsKey(field.getNumber()) ? groups : plain)
                        .add(field);
            }
        }
        Consumer<FieldDescriptorProto> print = field -> field(field, inline.get(field.getNumber()));
        section(plain, print);
        section(
                oneofs.entrySet(),
                oneof -> block("oneof " + message.getOneofDecl(oneof.getKey()).getName(), () -> {
                    section(optionLines(message.getOneofDecl(oneof.getKey()).getOptions()), this::line);
                    section(oneof.getValue(), print);
                }));
        section(groups, print);
        section(
                sorted(message.getExtensionRangeList(), DescriptorProto.ExtensionRange::getStart),
                range -> line("extensions " + range(range.getStart(), range.getEnd() - 1, ProtoReader.MAX_FIELD_NUMBER)
                        + ";"));
        extensions(message.getExtensionList());
        Set<String> hidden =
                inline.values().stream().map(DescriptorProto::getName).collect(Collectors.toSet());
        types(
                message.getNestedTypeList().stream()
                        .filter(type -> !hidden.contains(type.getName()))
                        .toList(),
                message.getEnumTypeList());
    }

    /** Returns the nested types that are written as a map or group, by the number of their field. */
    private Map<Integer, DescriptorProto> inlineTypes(DescriptorProto message) {
        Map<String, FieldDescriptorProto> owners = new HashMap<>();
        for (FieldDescriptorProto field : message.getFieldList()) {
            String type = field.getTypeName().substring(field.getTypeName().lastIndexOf('.') + 1);
            boolean isNamedAfterField = field.getType() == Type.TYPE_GROUP
                    ? type.toLowerCase(Locale.ROOT).equals(field.getName())
                    : field.getLabel() == Label.LABEL_REPEATED && type.equals(entryName(field.getName()));
            if (isNamedAfterField) {
                owners.put(type, field);
            }
        }
        Map<Integer, DescriptorProto> inline = new HashMap<>();
        for (int i = message.getNestedTypeCount() - 1; i >= 0; i--) {
            DescriptorProto type = message.getNestedType(i);
            FieldDescriptorProto field = owners.get(type.getName());
            if (field != null && (field.getType() == Type.TYPE_GROUP ? fitsInGroup(type) : isWrittenAsMap(type))) {
                inline.put(field.getNumber(), type);
            } else if (!renumbers) {
                break;
            }
        }
        return inline;
    }

    /** Returns true if a type can be printed in group syntax, in which the Wire parser accepts only plain fields. */
    private static boolean fitsInGroup(DescriptorProto type) {
        return type.toBuilder().clearName().clearField().build().equals(DescriptorProto.getDefaultInstance());
    }

    /**
     * Returns true if this style prints the entry type as {@code map<>}. Before linking, {@code getMapEntry()} is true
     * only if the author wrote {@code map<>}.
     */
    private boolean isWrittenAsMap(DescriptorProto type) {
        return type.getFieldCount() == 2
                && switch (style) {
                    case SOURCE -> type.getOptions().getMapEntry();
                    case DESCRIPTOR -> false;
                    case COMPACT, NORMAL ->
                        ProtoOptions.print(type.getOptions()).contains("map_entry = true");
                };
    }

    private static boolean isInOneof(FieldDescriptorProto field) {
        return field.hasOneofIndex() && !field.getProto3Optional();
    }

    private void field(FieldDescriptorProto field, @Nullable DescriptorProto inline) {
        boolean isPlain = isInOneof(field)
                || ((isProto3() || file.hasEdition())
                        && field.getLabel() == Label.LABEL_OPTIONAL
                        && !field.getProto3Optional());
        String label = isPlain ? "" : keyword(field.getLabel()) + " ";
        boolean isGroup = field.getType() == Type.TYPE_GROUP;
        if (inline != null && isGroup) {
            block(label + "group " + inline.getName() + " = " + field.getNumber(), () -> body(inline));
            return;
        }
        List<String> options =
                new ArrayList<>(isGroup ? List.of(GROUP_OPTION) : ProtoOptions.print(field.getOptions()));
        if (field.hasDefaultValue()) {
            String value = field.getDefaultValue();
            options.add("default = "
                    + (field.getType() == Type.TYPE_STRING
                            ? ProtoOptions.quoted(value)
                            : field.getType() == Type.TYPE_BYTES ? "\"" + value + "\"" : value));
        }
        if (field.hasJsonName() && !field.getJsonName().equals(camelCase(field.getName()))) {
            options.add("json_name = " + ProtoOptions.quoted(field.getJsonName()));
        }
        String type = inline == null
                ? label + type(field)
                : "map<" + type(inline.getField(0)) + ", " + type(inline.getField(1)) + ">";
        statement(type + " " + field.getName() + " = " + field.getNumber(), options);
    }

    private static String type(FieldDescriptorProto field) {
        return field.hasTypeName() ? field.getTypeName() : keyword(field.getType());
    }

    private void extensions(List<FieldDescriptorProto> fields) {
        Map<String, List<FieldDescriptorProto>> byTarget = fields.stream()
                .collect(Collectors.groupingBy(
                        FieldDescriptorProto::getExtendee, LinkedHashMap::new, Collectors.toList()));
        section(
                byTarget.entrySet(),
                target -> block(
                        "extend " + target.getKey(), () -> sorted(target.getValue(), FieldDescriptorProto::getNumber)
                                .forEach(field -> field(field, null))));
    }

    private void enumeration(EnumDescriptorProto type) {
        List<EnumValueDescriptorProto> values = new ArrayList<>(type.getValueList());
        if (style == Style.NORMAL) {
            // Negative numbers come last, because an open enum must start with 0.
            values.sort(Comparator.comparingLong(
                            (EnumValueDescriptorProto value) -> Integer.toUnsignedLong(value.getNumber()))
                    .thenComparing(EnumValueDescriptorProto::getName));
        }
        Stream<String> reserved =
                sorted(type.getReservedRangeList(), EnumDescriptorProto.EnumReservedRange::getStart).stream()
                        .map(range -> range(range.getStart(), range.getEnd(), Integer.MAX_VALUE));
        block(modifier(type.getVisibility()) + "enum " + type.getName(), () -> {
            reservedLines(reserved, type.getReservedNameList()).forEach(this::line);
            optionLines(type.getOptions()).forEach(this::line);
            values.forEach(value ->
                    statement(value.getName() + " = " + value.getNumber(), ProtoOptions.print(value.getOptions())));
        });
    }

    private void service(ServiceDescriptorProto service) {
        block("service " + service.getName(), () -> {
            section(optionLines(service.getOptions()), this::line);
            section(service.getMethodList(), this::method);
        });
    }

    private void method(MethodDescriptorProto method) {
        String head = "rpc " + method.getName() + " (" + (method.getClientStreaming() ? "stream " : "")
                + method.getInputType() + ") returns (" + (method.getServerStreaming() ? "stream " : "")
                + method.getOutputType() + ")";
        List<String> options = optionLines(method.getOptions());
        if (options.isEmpty()) {
            line(head + ";");
        } else {
            line(head + " {");
            options.forEach(option -> line("  " + option));
            line("};");
        }
    }

    private List<String> reservedLines(Stream<String> ranges, List<String> names) {
        Stream<String> ordered = style == Style.NORMAL ? names.stream().sorted() : names.stream();
        return Stream.concat(
                        ranges,
                        ordered.map(name ->
                                file.hasEdition() && name.matches("[A-Za-z_]\\w*") ? name : ProtoOptions.quoted(name)))
                .map(value -> "reserved " + value + ";")
                .toList();
    }

    private static String range(int first, int last, int max) {
        return first == last
                ? Integer.toString(first)
                : first + " to " + (last == max ? "max" : Integer.toString(last));
    }

    private <T> List<T> sorted(List<T> items, ToIntFunction<T> number) {
        return style == Style.NORMAL
                ? items.stream().sorted(Comparator.comparingInt(number)).toList()
                : items;
    }

    /**
     * Sorts options by name in the NORMAL style. The sort is stable, so the values of a repeated option keep their
     * order.
     */
    private List<String> sortedOptions(List<String> options) {
        return style == Style.NORMAL
                ? options.stream()
                        .sorted(Comparator.comparing(
                                option -> option.substring(option.startsWith("(") ? 1 : 0, option.indexOf(" = "))))
                        .toList()
                : options;
    }

    private List<String> optionLines(Message options) {
        return sortedOptions(ProtoOptions.print(options)).stream()
                .map(option -> "option " + option + ";")
                .toList();
    }

    private void statement(String head, List<String> options) {
        if (options.size() < 2) {
            line(head + (options.isEmpty() ? "" : " [" + options.get(0) + "]") + ";");
            return;
        }
        line(head + " [");
        List<String> ordered = sortedOptions(options);
        for (int i = 0; i < ordered.size(); i++) {
            line("  " + ordered.get(i) + (i < ordered.size() - 1 ? "," : ""));
        }
        line("];");
    }

    private void block(String head, Runnable content) {
        line(head + " {");
        if (++depth > MAX_DEPTH) {
            throw new InvalidSchemaException("messages are nested deeper than " + MAX_DEPTH + " levels");
        }
        content.run();
        depth--;
        if (isAtStartOfBlock()) {
            text.insert(text.length() - 1, '}');
        } else {
            line("}");
        }
    }

    private boolean isAtStartOfBlock() {
        return text.length() > 1 && text.charAt(text.length() - 2) == '{';
    }

    private <T> void section(Collection<T> items, Consumer<T> print) {
        if (!items.isEmpty()) {
            separate();
            items.forEach(print);
        }
    }

    /**
     * Prints a blank line between two sections. The line is indented like the enclosing block, as in Confluent's
     * layout.
     */
    private void separate() {
        if (!isAtStartOfBlock()) {
            text.append("  ".repeat(Math.max(0, depth - 1))).append('\n');
        }
    }

    private void line(String line) {
        text.append("  ".repeat(depth)).append(line).append('\n');
    }

    /**
     * Returns true if an earlier release printed this text; such releases numbered messages in source order. Their
     * layout has one statement per line, no comments, and no empty line within a block. The current layout and
     * Confluent's have an empty line between a message's fields and its nested types.
     */
    static boolean isLegacyLayout(String text) {
        if (!text.startsWith("syntax = \"proto") || !text.endsWith("\n") || !text.contains(";\n\n")) {
            return false;
        }
        int depth = 0;
        for (String line : text.split("\n", -1)) {
            String statement = line.stripLeading();
            depth -= statement.equals("}") ? 1 : 0;
            boolean fits = statement.isEmpty()
                    ? depth == 0
                    : !statement.startsWith("/")
                            && (statement.equals("}") || statement.endsWith(";") || statement.endsWith(" {"));
            if (!fits || line.length() - statement.length() != 2 * depth) {
                return false;
            }
            depth += statement.endsWith("{") ? 1 : 0;
        }
        return true;
    }

    /** Converts {@code TYPE_INT32} to {@code int32}, and {@code LABEL_REPEATED} to {@code repeated}. */
    static String keyword(Enum<?> constant) {
        return constant.name().substring(constant.name().indexOf('_') + 1).toLowerCase(Locale.ROOT);
    }

    /** The name that protoc gives to the entry type of a map field. */
    static String entryName(String field) {
        return camelCase("_" + field) + "Entry";
    }

    private static String camelCase(String name) {
        StringBuilder camel = new StringBuilder();
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c != '_') {
                camel.append(i > 0 && name.charAt(i - 1) == '_' ? Character.toUpperCase(c) : c);
            }
        }
        return camel.toString();
    }
}
