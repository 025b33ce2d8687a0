// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Resolves the imports, type names and options of a {@code .proto} file. */
final class ProtoLinker {

    private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]++={0,2}");

    private final Map<String, String> references;
    private final Map<String, FileDescriptor> linked = new HashMap<>();
    private final Set<String> started = new HashSet<>();

    ProtoLinker(Map<String, String> references) {
        this.references = references;
    }

    /** Reads a text or a base64 descriptor. The descriptor becomes a text first, so that both forms have the same identity. */
    FileDescriptorProto read(String name, String text) {
        String stripped = text.replace("\uFEFF", "").strip();
        if (stripped.isEmpty()) {
            throw new InvalidSchemaException("the schema is empty");
        }
        return ProtoReader.read(name, BASE64.matcher(stripped).matches() ? textOf(name, stripped) : text);
    }

    private String textOf(String name, String base64) {
        byte[] bytes;
        FileDescriptorProto plain;
        try {
            bytes = Base64.getDecoder().decode(base64);
            plain = FileDescriptorProto.parseFrom(bytes);
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new InvalidSchemaException("the schema is neither a .proto file nor a base64 FileDescriptorProto", e);
        }
        if (plain.hasEdition()) {
            throw new InvalidSchemaException("Protobuf editions are not supported; use proto2 or proto3");
        }
        try {
            ExtensionRegistry extensions =
                    extensions(build(plain.toBuilder().setName(name).build()));
            return ProtoPrinter.print(FileDescriptorProto.parseFrom(bytes, extensions), false);
        } catch (InvalidProtocolBufferException e) {
            throw new InvalidSchemaException("an option does not match its declaration: " + e.getMessage(), e);
        }
    }

    /** The result has what protoc would produce: full type names, JSON names, and options as fields. */
    FileDescriptor link(FileDescriptorProto written) {
        FileDescriptor draft = build(written);
        ExtensionRegistry extensions = extensions(draft);
        Map<String, GenericDescriptor> byName = new HashMap<>();
        fields(draft).forEach(field -> byName.put(field.getFullName(), field));
        draft.getServices()
                .forEach(service -> service.getMethods().forEach(method -> byName.put(method.getFullName(), method)));
        return build(rewrite(written, (part, name) -> {
            if (part instanceof FieldDescriptorProto field && byName.get(name) instanceof FieldDescriptor resolved) {
                return withFullNames(field, resolved);
            }
            if (part instanceof MethodDescriptorProto method && byName.get(name) instanceof MethodDescriptor resolved) {
                return method.toBuilder()
                        .setInputType("." + resolved.getInputType().getFullName())
                        .setOutputType("." + resolved.getOutputType().getFullName())
                        .build();
            }
            return part.getDescriptorForType().getName().endsWith("Options")
                    ? ProtoOptions.interpreted(part, name, extensions)
                    : part;
        }));
    }

    private static FieldDescriptorProto withFullNames(FieldDescriptorProto written, FieldDescriptor resolved) {
        FieldDescriptorProto.Builder field =
                written.toBuilder().setType(resolved.getType().toProto()).setJsonName(resolved.getJsonName());
        if (field.hasTypeName()) {
            boolean isEnum = resolved.getType() == FieldDescriptor.Type.ENUM;
            field.setTypeName("." + (isEnum ? resolved.getEnumType() : resolved.getMessageType()).getFullName());
        }
        if (field.hasExtendee()) {
            field.setExtendee("." + resolved.getContainingType().getFullName());
        }
        return field.buildPartial();
    }

    /** Replaces each element and its options, innermost first. The function also gets the element's full name. */
    static FileDescriptorProto rewrite(FileDescriptorProto file, BiFunction<Message, String, Message> change) {
        return (FileDescriptorProto) rewrite(file, file.getPackage(), change);
    }

    private static Message rewrite(Message element, String fullName, BiFunction<Message, String, Message> change) {
        Message.Builder copy = element.toBuilder();
        element.getAllFields().forEach((field, value) -> {
            if (value instanceof Message options) {
                copy.setField(field, change.apply(options, fullName));
            } else if (value instanceof List<?> parts && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                FieldDescriptor name = field.getMessageType().findFieldByName("name");
                for (int i = 0; name != null && i < parts.size(); i++) {
                    Message part = (Message) parts.get(i);
                    copy.setRepeatedField(
                            field,
                            i,
                            rewrite(part, SchemaComparison.child(fullName, (String) part.getField(name)), change));
                }
            }
        });
        return change.apply(copy.buildPartial(), fullName);
    }

    private FileDescriptor build(FileDescriptorProto file) {
        FileDescriptor[] imports =
                file.getDependencyList().stream().map(this::imported).toArray(FileDescriptor[]::new);
        try {
            return FileDescriptor.buildFrom(file, imports);
        } catch (DescriptorValidationException e) {
            throw new InvalidSchemaException(e.getProblemSymbolName() + ": " + e.getDescription(), e);
        }
    }

    private FileDescriptor imported(String path) {
        FileDescriptor file = linked.get(path);
        if (file != null) {
            return file;
        }
        String text = references.get(path);
        // Options must extend the library's own descriptor.proto, not a registered copy.
        file = text == null || path.startsWith("google/protobuf/") ? BuiltInImports.find(path) : null;
        if (file == null) {
            if (text == null) {
                throw new InvalidSchemaException("the import '" + path + "' is not among the schema's references");
            }
            if (!started.add(path)) {
                throw new InvalidSchemaException("the import '" + path + "' imports itself");
            }
            file = link(read(path, text));
            ProtoRules.check(file, false);
        }
        linked.put(path, file);
        return file;
    }

    /** The custom options that a file and its imports declare. */
    private static ExtensionRegistry extensions(FileDescriptor file) {
        ExtensionRegistry registry = ExtensionRegistry.newInstance();
        Set<FileDescriptor> seen = new HashSet<>(List.of(file));
        for (Deque<FileDescriptor> left = new ArrayDeque<>(seen); !left.isEmpty(); ) {
            FileDescriptor next = left.remove();
            next.getDependencies().stream().filter(seen::add).forEach(left::add);
            fields(next).filter(FieldDescriptor::isExtension).forEach(extension -> {
                if (extension.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                    registry.add(extension, DynamicMessage.getDefaultInstance(extension.getMessageType()));
                } else {
                    registry.add(extension);
                }
            });
        }
        return registry;
    }

    /** All messages of a file, outer ones first. */
    static List<Descriptor> messages(FileDescriptor file) {
        List<Descriptor> messages = new ArrayList<>(file.getMessageTypes());
        for (int i = 0; i < messages.size(); i++) {
            messages.addAll(messages.get(i).getNestedTypes());
        }
        return messages;
    }

    /** All fields and extensions of a file. */
    static Stream<FieldDescriptor> fields(FileDescriptor file) {
        return Stream.concat(
                file.getExtensions().stream(),
                messages(file).stream()
                        .flatMap(message ->
                                Stream.concat(message.getFields().stream(), message.getExtensions().stream())));
    }

    static boolean isMapEntry(Descriptor message) {
        return message.getOptions().getMapEntry();
    }
}
