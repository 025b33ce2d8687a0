// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.AnyProto;
import com.google.protobuf.ApiProto;
import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DurationProto;
import com.google.protobuf.EmptyProto;
import com.google.protobuf.FieldMaskProto;
import com.google.protobuf.SourceContextProto;
import com.google.protobuf.StructProto;
import com.google.protobuf.TimestampProto;
import com.google.protobuf.TypeProto;
import com.google.protobuf.WrappersProto;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The files under {@code google/protobuf}, {@code google/type} and {@code confluent}, which serializers import without a reference. */
final class BuiltInImports {

    private static final Map<String, Supplier<FileDescriptor>> LIBRARY = Map.ofEntries(
            Map.entry("google/protobuf/any.proto", AnyProto::getDescriptor),
            Map.entry("google/protobuf/api.proto", ApiProto::getDescriptor),
            Map.entry("google/protobuf/descriptor.proto", DescriptorProtos::getDescriptor),
            Map.entry("google/protobuf/duration.proto", DurationProto::getDescriptor),
            Map.entry("google/protobuf/empty.proto", EmptyProto::getDescriptor),
            Map.entry("google/protobuf/field_mask.proto", FieldMaskProto::getDescriptor),
            Map.entry("google/protobuf/source_context.proto", SourceContextProto::getDescriptor),
            Map.entry("google/protobuf/struct.proto", StructProto::getDescriptor),
            Map.entry("google/protobuf/timestamp.proto", TimestampProto::getDescriptor),
            Map.entry("google/protobuf/type.proto", TypeProto::getDescriptor),
            Map.entry("google/protobuf/wrappers.proto", WrappersProto::getDescriptor));
    private static final Map<String, String> TEXTS = texts();
    private static final Map<String, FileDescriptor> LINKED = new ConcurrentHashMap<>();

    private BuiltInImports() {}

    static @Nullable FileDescriptor find(String path) {
        FileDescriptor file = LINKED.get(path);
        if (file != null) {
            return file;
        }
        file = load(path);
        return file == null ? null : Objects.requireNonNullElse(LINKED.putIfAbsent(path, file), file);
    }

    /**
     * Returns the full name of a built-in message. Returns an empty string for a user's message, even if it has the
     * name of a built-in one.
     */
    static String nameOf(Descriptor message) {
        return message.getFile().equals(LINKED.get(message.getFile().getName())) ? message.getFullName() : "";
    }

    static Stream<FileDescriptor> all() {
        return Stream.concat(LIBRARY.keySet().stream(), TEXTS.keySet().stream())
                .sorted()
                .map(path -> Objects.requireNonNull(find(path)));
    }

    private static @Nullable FileDescriptor load(String path) {
        Supplier<FileDescriptor> compiled = LIBRARY.get(path);
        if (compiled != null) {
            return compiled.get();
        }
        String text = TEXTS.get(path);
        return text == null
                ? null
                : new ProtoLinker(Map.of(), true, ParseBudget.unlimited()).link(ProtoReader.read(path, text, false));
    }

    private static Map<String, String> texts() {
        try (InputStream in = BuiltInImports.class.getResourceAsStream("built-in-imports.txt")) {
            return Arrays.stream(new String(in.readAllBytes(), UTF_8).split("\\R== ", -1))
                    .skip(1)
                    .map(file -> file.split("\\R", 2))
                    .collect(Collectors.toMap(file -> file[0], file -> "syntax = \"proto3\";\n" + file[1]));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
