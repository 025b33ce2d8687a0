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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Resolves the imports, type names and options of a {@code .proto} file. */
final class ProtoLinker {

    private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]++={0,2}");

    /** The estimated heap for each byte of a serialized descriptor, in which two bytes can declare a whole message. */
    private static final int HEAP_PER_DESCRIPTOR_BYTE = 40;

    private final Map<String, String> references;
    private final boolean isStrict;
    private final ParseBudget budget;
    private final Map<FileDescriptor, List<FieldDescriptor>> declaredExtensions = new HashMap<>();
    private final Map<String, FileDescriptor> linked = new LinkedHashMap<>();

    /** The imports that are being linked, to detect cycles. */
    private final Set<String> started = new HashSet<>();

    /** @param isStrict false to accept, as Confluent's registry does, imports that are missing and types that are not imported */
    ProtoLinker(Map<String, String> references, boolean isStrict, ParseBudget budget) {
        this.references = references;
        this.isStrict = isStrict;
        this.budget = budget;
    }

    /**
     * Parses a {@code .proto} text or a base64 descriptor. A descriptor is first printed as text, because the registry
     * stores that text.
     */
    FileDescriptorProto read(String name, String text, boolean inSourceOrder) {
        String stripped = text.replace("\uFEFF", "").strip();
        if (stripped.isEmpty()) {
            throw new InvalidSchemaException("the schema is empty");
        }
        String source = BASE64.matcher(stripped).matches()
                ? textOf(name, stripped)
                : text.substring(text.startsWith("\uFEFF") ? 1 : 0);
        budget.spend(ParseBudget.ofProto(source));
        return ProtoReader.read(name, source, inSourceOrder);
    }

    private String textOf(String name, String base64) {
        budget.spend(HEAP_PER_DESCRIPTOR_BYTE * (base64.length() * 3L / 4));
        byte[] bytes;
        FileDescriptorProto plain;
        try {
            bytes = Base64.getDecoder().decode(base64);
            plain = FileDescriptorProto.parseFrom(bytes);
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new InvalidSchemaException("the schema is neither a .proto file nor a base64 FileDescriptorProto", e);
        }
        // Treat edition 2024's "import option" as an ordinary import.
        FileDescriptorProto imports = FileDescriptorProto.newBuilder()
                .addAllDependency(plain.getOptionDependencyList())
                .build();
        try {
            ExtensionRegistry extensions = extensions(build(plain.toBuilder()
                    .mergeFrom(imports)
                    .clearOptionDependency()
                    .setName(name)
                    .build()));
            FileDescriptorProto file = FileDescriptorProto.parseFrom(bytes, extensions).toBuilder()
                    .mergeFrom(imports)
                    .build();
            return ProtoPrinter.print(file, ProtoPrinter.Style.DESCRIPTOR, false);
        } catch (InvalidProtocolBufferException e) {
            throw new InvalidSchemaException("an option does not match its declaration: " + e.getMessage(), e);
        }
    }

    /** Links a parsed file as protoc would: resolves full type names, adds JSON names, and interprets the options. */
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

    private FieldDescriptorProto withFullNames(FieldDescriptorProto written, FieldDescriptor resolved) {
        FieldDescriptorProto.Builder field =
                written.toBuilder().setType(resolved.getType().toProto()).setJsonName(resolved.getJsonName());
        if (field.hasTypeName()) {
            boolean isEnum = resolved.getType() == FieldDescriptor.Type.ENUM;
            field.setTypeName("." + (isEnum ? resolved.getEnumType() : resolved.getMessageType()).getFullName());
        }
        if (field.hasExtendee()) {
            field.setExtendee("." + resolved.getContainingType().getFullName());
        }
        budget.spend(2L * (field.getTypeName().length() + field.getExtendee().length()));
        return field.buildPartial();
    }

    /**
     * Applies {@code change} to each element of a file and to its options, innermost first. The function also gets the
     * element's full name.
     */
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
        Set<String> mentioned = new HashSet<>();
        rewrite(file, (part, fullName) -> {
            budget.spend(fullName.length());
            typeNames(part).forEach(name -> mentioned.addAll(List.of(name.split("\\.", -1))));
            return part;
        });
        Map<String, FileDescriptor> imports = new LinkedHashMap<>();
        List<String> missing = new ArrayList<>();
        for (String path : file.getDependencyList()) {
            FileDescriptor found = imported(path);
            if (found != null) {
                imports.put(path, found);
            } else if (isStrict) {
                throw new InvalidSchemaException(notReferenced(path));
            } else {
                missing.add(path);
            }
        }
        try {
            try {
                return build(file, imports);
            } catch (DescriptorValidationException e) {
                if (isStrict || !addImplicitImports(imports, mentioned)) {
                    throw e;
                }
                return build(file, imports);
            }
        } catch (DescriptorValidationException e) {
            throw new InvalidSchemaException(
                    e.getProblemSymbolName() + ": " + e.getDescription()
                            + (missing.isEmpty() ? "" : "; " + notReferenced(missing.get(0))),
                    e);
        }
    }

    private static List<String> typeNames(Message part) {
        if (part instanceof FieldDescriptorProto field) {
            return List.of(field.getTypeName(), field.getExtendee());
        }
        return part instanceof MethodDescriptorProto method
                ? List.of(method.getInputType(), method.getOutputType())
                : List.of();
    }

    private static String notReferenced(String path) {
        return "the import '" + path + "' is not among the schema's references";
    }

    /** Builds the file with exactly these imports, so that clients can load its descriptor. */
    private static FileDescriptor build(FileDescriptorProto file, Map<String, FileDescriptor> imports)
            throws DescriptorValidationException {
        Set<String> exported =
                file.getPublicDependencyList().stream().map(file::getDependency).collect(Collectors.toSet());
        Set<String> weak =
                file.getWeakDependencyList().stream().map(file::getDependency).collect(Collectors.toSet());
        FileDescriptorProto.Builder copy =
                file.toBuilder().clearDependency().clearPublicDependency().clearWeakDependency();
        for (String path : imports.keySet()) {
            if (exported.contains(path)) {
                copy.addPublicDependency(copy.getDependencyCount());
            } else if (weak.contains(path)) {
                copy.addWeakDependency(copy.getDependencyCount());
            }
            copy.addDependency(path);
        }
        return FileDescriptor.buildFrom(copy.buildPartial(), imports.values().toArray(FileDescriptor[]::new));
    }

    /**
     * Imports the references and built-in files that define one of the {@code mentioned} type names. Returns false if
     * it adds none.
     */
    private boolean addImplicitImports(Map<String, FileDescriptor> imports, Set<String> mentioned) {
        if (started.isEmpty()) {
            references.keySet().forEach(this::imported);
        }
        int before = imports.size();
        Stream.concat(linked.values().stream(), BuiltInImports.all())
                .filter(file -> Stream.<GenericDescriptor>concat(
                                file.getMessageTypes().stream(), file.getEnumTypes().stream())
                        .anyMatch(type -> mentioned.contains(type.getName())))
                .forEach(file -> imports.putIfAbsent(file.getName(), file));
        return imports.size() > before;
    }

    /** Returns the linked file for an import path, or null if the path is neither a reference nor built in. */
    private @Nullable FileDescriptor imported(String path) {
        FileDescriptor file = linked.get(path);
        if (file != null) {
            return file;
        }
        String text = references.get(path);
        // Prefer the built-in google/protobuf files to registered copies, because custom options must extend
        // protobuf-java's own descriptor.proto.
        file = text == null || path.startsWith("google/protobuf/") ? BuiltInImports.find(path) : null;
        if (file == null) {
            if (text == null) {
                return null;
            }
            if (!started.add(path)) {
                throw new InvalidSchemaException("the import '" + path + "' imports itself");
            }
            file = link(read(path, text, false));
            started.remove(path);
            ProtoChecks.check(file, false);
        }
        linked.put(path, file);
        return file;
    }

    /** The custom options that a file and its imports declare. */
    private ExtensionRegistry extensions(FileDescriptor file) {
        ExtensionRegistry registry = ExtensionRegistry.newInstance();
        for (FileDescriptor next : withImports(file)) {
            declaredExtensions
                    .computeIfAbsent(next, any -> fields(next)
                            .filter(FieldDescriptor::isExtension)
                            .toList())
                    .forEach(extension -> {
                        budget.spend(16);
                        if (extension.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                            registry.add(extension, DynamicMessage.getDefaultInstance(extension.getMessageType()));
                        } else {
                            registry.add(extension);
                        }
                    });
        }
        return registry;
    }

    /** Returns a file and all that it imports, directly or not. */
    static Set<FileDescriptor> withImports(FileDescriptor file) {
        Set<FileDescriptor> seen = new LinkedHashSet<>(List.of(file));
        for (Deque<FileDescriptor> left = new ArrayDeque<>(seen); !left.isEmpty(); ) {
            left.remove().getDependencies().stream().filter(seen::add).forEach(left::add);
        }
        return seen;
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
