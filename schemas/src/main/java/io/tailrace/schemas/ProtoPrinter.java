// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Prints a descriptor as a {@code .proto} file. The text decides a schema's identity, so its form must not change between releases. */
final class ProtoPrinter {

    private static final int MAX_DEPTH = 40;

    private final StringBuilder text = new StringBuilder();
    private final boolean isProto3;
    private final boolean sorts;
    private int depth;

    private ProtoPrinter(boolean isProto3, boolean sorts) {
        this.isProto3 = isProto3;
        this.sorts = sorts;
    }

    /** @param sorts whether imports and options are sorted by name */
    static String print(FileDescriptorProto file, boolean sorts) {
        ProtoPrinter printer = new ProtoPrinter(file.getSyntax().equals("proto3"), sorts);
        printer.file(file);
        return printer.text.toString();
    }

    private void file(FileDescriptorProto file) {
        line("syntax = \"" + (isProto3 ? "proto3" : "proto2") + "\";");
        if (!file.getPackage().isEmpty()) {
            line("package " + file.getPackage() + ";");
        }
        List<String> imports = new ArrayList<>();
        for (int i = 0; i < file.getDependencyCount(); i++) {
            String kind = file.getPublicDependencyList().contains(i)
                    ? "public "
                    : file.getWeakDependencyList().contains(i) ? "weak " : "";
            imports.add("import " + kind + ProtoOptions.quoted(file.getDependency(i)) + ";");
        }
        paragraph(sorts ? imports.stream().sorted().toList() : imports);
        paragraph(optionLines(file.getOptions()));
        text.append('\n');
        file.getMessageTypeList().forEach(message -> block("message " + message.getName(), () -> body(message)));
        file.getEnumTypeList().forEach(this::enumeration);
        extensions(file.getExtensionList());
        file.getServiceList().forEach(this::service);
    }

    /** Maps and groups declare nested types. The other nested messages are printed between them, so that all keep their index. */
    private void body(DescriptorProto message) {
        optionLines(message.getOptions()).forEach(this::line);
        message.getReservedRangeList()
                .forEach(range -> line(
                        "reserved " + range(range.getStart(), range.getEnd() - 1, ProtoReader.MAX_FIELD_NUMBER) + ";"));
        message.getReservedNameList().forEach(name -> line("reserved " + ProtoOptions.quoted(name) + ";"));
        Map<String, DescriptorProto> nested = new HashMap<>();
        message.getNestedTypeList().forEach(type -> nested.put(type.getName(), type));
        Map<FieldDescriptorProto, DescriptorProto> declared = new HashMap<>();
        Map<Integer, List<FieldDescriptorProto>> statements = new LinkedHashMap<>();
        for (FieldDescriptorProto field : message.getFieldList()) {
            DescriptorProto type =
                    nested.get(field.getTypeName().substring(field.getTypeName().lastIndexOf('.') + 1));
            if (type != null && (field.getType() == Type.TYPE_GROUP || isMap(field, type))) {
                declared.put(field, type);
                nested.remove(type.getName());
            }
            int key = isInOneof(field) ? field.getOneofIndex() : -1 - statements.size();
            statements.computeIfAbsent(key, unused -> new ArrayList<>()).add(field);
        }
        Deque<DescriptorProto> waiting = new ArrayDeque<>(message.getNestedTypeList());
        statements.forEach((key, fields) -> {
            fields.stream()
                    .filter(declared::containsKey)
                    .findFirst()
                    .ifPresent(field -> nestedBefore(declared.get(field), waiting, nested.keySet()));
            if (key < 0) {
                field(fields.getFirst(), declared.get(fields.getFirst()));
            } else {
                block("oneof " + message.getOneofDecl(key).getName(), () -> {
                    optionLines(message.getOneofDecl(key).getOptions()).forEach(this::line);
                    fields.forEach(field -> field(field, declared.get(field)));
                });
            }
        });
        message.getExtensionRangeList()
                .forEach(range -> line("extensions "
                        + range(range.getStart(), range.getEnd() - 1, ProtoReader.MAX_FIELD_NUMBER) + ";"));
        nestedBefore(null, waiting, nested.keySet());
        message.getEnumTypeList().forEach(this::enumeration);
        extensions(message.getExtensionList());
    }

    private void nestedBefore(@Nullable DescriptorProto end, Deque<DescriptorProto> waiting, Set<String> explicit) {
        while (!waiting.isEmpty() && !waiting.peek().equals(end)) {
            DescriptorProto next = waiting.remove();
            if (explicit.contains(next.getName())) {
                block("message " + next.getName(), () -> body(next));
            }
        }
    }

    private static boolean isMap(FieldDescriptorProto field, DescriptorProto type) {
        return type.getOptions().getMapEntry()
                && type.getFieldCount() == 2
                && field.getLabel() == Label.LABEL_REPEATED
                && type.getName().equals(entryName(field.getName()));
    }

    private static boolean isInOneof(FieldDescriptorProto field) {
        return field.hasOneofIndex() && !field.getProto3Optional();
    }

    private void field(FieldDescriptorProto field, @Nullable DescriptorProto declared) {
        boolean isPlain = isInOneof(field)
                || (isProto3 && field.getLabel() == Label.LABEL_OPTIONAL && !field.getProto3Optional());
        String label = isPlain ? "" : keyword(field.getLabel()) + " ";
        if (declared != null && field.getType() == Type.TYPE_GROUP) {
            block(label + "group " + declared.getName() + " = " + field.getNumber(), () -> body(declared));
            return;
        }
        List<String> options = new ArrayList<>();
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
        options.addAll(options(field.getOptions()));
        String type = declared == null
                ? label + type(field)
                : "map<" + type(declared.getField(0)) + ", " + type(declared.getField(1)) + ">";
        line(type + " " + field.getName() + " = " + field.getNumber() + brackets(options) + ";");
    }

    private static String type(FieldDescriptorProto field) {
        return field.hasTypeName() ? field.getTypeName() : keyword(field.getType());
    }

    private void extensions(List<FieldDescriptorProto> fields) {
        fields.forEach(field -> block("extend " + field.getExtendee(), () -> field(field, null)));
    }

    private void enumeration(EnumDescriptorProto type) {
        block("enum " + type.getName(), () -> {
            optionLines(type.getOptions()).forEach(this::line);
            type.getReservedRangeList()
                    .forEach(range ->
                            line("reserved " + range(range.getStart(), range.getEnd(), Integer.MAX_VALUE) + ";"));
            type.getReservedNameList().forEach(name -> line("reserved " + ProtoOptions.quoted(name) + ";"));
            type.getValueList()
                    .forEach(value -> line(
                            value.getName() + " = " + value.getNumber() + brackets(options(value.getOptions())) + ";"));
        });
    }

    private void service(ServiceDescriptorProto service) {
        block("service " + service.getName(), () -> {
            optionLines(service.getOptions()).forEach(this::line);
            for (MethodDescriptorProto method : service.getMethodList()) {
                String head = "rpc " + method.getName() + "(" + (method.getClientStreaming() ? "stream " : "")
                        + method.getInputType() + ") returns (" + (method.getServerStreaming() ? "stream " : "")
                        + method.getOutputType() + ")";
                List<String> options = optionLines(method.getOptions());
                if (options.isEmpty()) {
                    line(head + ";");
                } else {
                    block(head, () -> options.forEach(this::line));
                }
            }
        });
    }

    /** The values of a repeated option keep their order. */
    private List<String> options(Message options) {
        List<String> printed = ProtoOptions.print(options);
        if (sorts) {
            printed.sort(Comparator.comparing(option -> option.substring(0, option.indexOf(" = "))));
        }
        return printed;
    }

    private List<String> optionLines(Message options) {
        return options(options).stream().map(option -> "option " + option + ";").toList();
    }

    private static String brackets(List<String> options) {
        return options.isEmpty() ? "" : " [" + String.join(", ", options) + "]";
    }

    private static String range(int first, int last, int max) {
        return first == last
                ? Integer.toString(first)
                : first + " to " + (last == max ? "max" : Integer.toString(last));
    }

    private void block(String head, Runnable content) {
        line(head + " {");
        if (++depth > MAX_DEPTH) {
            throw new InvalidSchemaException("messages are nested deeper than " + MAX_DEPTH + " levels");
        }
        content.run();
        depth--;
        line("}");
    }

    private void paragraph(List<String> lines) {
        text.append(lines.isEmpty() ? "" : "\n");
        lines.forEach(this::line);
    }

    private void line(String line) {
        text.repeat("  ", depth).append(line).append('\n');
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
