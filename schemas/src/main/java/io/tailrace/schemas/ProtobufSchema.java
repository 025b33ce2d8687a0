// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@code .proto} file with its imports. */
final class ProtobufSchema implements ParsedSchema {

    private final FileDescriptor file;
    /** The file before linking: its type names, imports and options are as the author wrote them. */
    private final FileDescriptorProto written;

    private final String text;
    private final boolean hasLegacyIndexes;

    private ProtobufSchema(FileDescriptor file, FileDescriptorProto written, boolean inSourceOrder) {
        this.file = file;
        this.written = written;
        this.text = ProtoPrinter.print(written, ProtoPrinter.Style.SOURCE, false);
        this.hasLegacyIndexes =
                inSourceOrder && !text.equals(ProtoPrinter.print(written, ProtoPrinter.Style.SOURCE, true));
    }

    static ParsedSchema parse(String text, Map<String, String> references, SchemaParser.Mode mode, ParseBudget budget) {
        boolean isStrict = mode == SchemaParser.Mode.STRICT;
        boolean inSourceOrder = mode == SchemaParser.Mode.STORED && ProtoPrinter.isLegacyLayout(text);
        ProtoLinker linker = new ProtoLinker(references, isStrict, budget);
        FileDescriptorProto written = linker.read("default", text, inSourceOrder);
        FileDescriptor file = linker.link(written);
        ProtoChecks.check(file, isStrict);
        return new ProtobufSchema(file, written, inSourceOrder);
    }

    @Override
    public SchemaType type() {
        return SchemaType.PROTOBUF;
    }

    @Override
    public String text() {
        return text;
    }

    @Override
    public String normalizedText() {
        return identity(true, false);
    }

    @Override
    public String identity(boolean normalize, boolean renumber) {
        if (!normalize) {
            return ProtoPrinter.print(written, ProtoPrinter.Style.COMPACT, renumber);
        }
        FileDescriptorProto withWrittenImports = file.toProto().toBuilder()
                .clearDependency()
                .addAllDependency(written.getDependencyList())
                .clearPublicDependency()
                .addAllPublicDependency(written.getPublicDependencyList())
                .clearWeakDependency()
                .addAllWeakDependency(written.getWeakDependencyList())
                .buildPartial();
        return ProtoPrinter.print(withWrittenImports, ProtoPrinter.Style.NORMAL, renumber);
    }

    @Override
    public boolean hasLegacyIndexes() {
        return hasLegacyIndexes;
    }

    @Override
    public String serializedText() {
        return serialized(file.toProto());
    }

    @Override
    public String paddedSerializedText() {
        return serialized(ProtoLinker.rewrite(
                file.toProto(), (part, name) -> part instanceof DescriptorProto message ? padded(message) : part));
    }

    private static DescriptorProto padded(DescriptorProto message) {
        DescriptorProto.Builder copy = message.toBuilder().clearNestedType();
        for (DescriptorProto type : message.getNestedTypeList()) {
            if (type.getOptions().getMapEntry()) {
                copy.addNestedTypeBuilder().setName(type.getName() + "_Index_");
            }
            copy.addNestedType(type);
        }
        return copy.buildPartial();
    }

    /** Encodes a descriptor as base64. Like protoc, it leaves the syntax field empty for proto2. */
    private static String serialized(FileDescriptorProto file) {
        FileDescriptorProto plain = file.getSyntax().equals("proto2")
                ? file.toBuilder().clearSyntax().buildPartial()
                : file;
        return Base64.getEncoder()
                .encodeToString(ProtoOptions.withoutUnknown(plain).toByteArray());
    }

    @Override
    public Set<String> fieldNames() {
        return file.getMessageTypes().stream()
                .flatMap(message -> message.getFields().stream())
                .map(FieldDescriptor::getName)
                .collect(Collectors.toSet());
    }

    @Override
    public @Nullable String recordName(List<Integer> messageIndex) {
        return file.getMessageTypes().isEmpty() ? null : message(messageIndex).getFullName();
    }

    @Override
    public List<String> recordNames() {
        return ProtoLinker.messages(file).stream()
                .filter(message -> !ProtoLinker.isMapEntry(message))
                .map(Descriptor::getFullName)
                .toList();
    }

    @Override
    public List<Integer> messageIndex(String recordName) {
        List<Descriptor> messages = ProtoLinker.messages(file);
        Descriptor found = Stream.concat(
                        messages.stream()
                                .filter(message -> message.getFullName().equals(recordName)),
                        messages.stream().filter(message -> ("." + message.getFullName()).endsWith("." + recordName)))
                .findFirst()
                .orElseThrow(() ->
                        new InvalidDataException("the schema has no message '" + JsonText.shortened(recordName) + "'"));
        List<Integer> index = new ArrayList<>();
        for (Descriptor at = found; at != null; at = at.getContainingType()) {
            index.add(0, at.getIndex());
        }
        return List.copyOf(index);
    }

    private Descriptor message(List<Integer> index) {
        Descriptor found = messageAt(file.getMessageTypes(), index.isEmpty() ? 0 : index.get(0), index);
        for (int level = 1; level < index.size(); level++) {
            found = messageAt(found.getNestedTypes(), index.get(level), index);
        }
        return found;
    }

    private static Descriptor messageAt(List<Descriptor> messages, int position, List<Integer> index) {
        if (position < 0 || position >= messages.size()) {
            throw new InvalidDataException("the schema has no message at the index " + index);
        }
        if (!ProtoLinker.isMapEntry(messages.get(position))) {
            return messages.get(position);
        }
        // The index points at a map's entry type, so the serializer did not count such types. Resolve it again without
        // them.
        return messageAt(
                messages.stream()
                        .filter(message -> !ProtoLinker.isMapEntry(message))
                        .toList(),
                position,
                index);
    }

    @Override
    public List<String> problemsReading(ParsedSchema writer, CompatibilityCheck check) {
        return writer instanceof ProtobufSchema protobuf
                ? SchemaComparison.run(check, comparison -> new ProtobufComparison(comparison, check.needsProof())
                        .compare(file, protobuf.file))
                : SchemaComparison.ofTypes(this, writer);
    }

    @Override
    public String toJson(ByteBuffer payload, List<Integer> messageIndex, int maxLength) {
        return ProtobufToJson.decode(message(messageIndex), payload, maxLength);
    }

    @Override
    public byte[] fromJson(String json, List<Integer> messageIndex) {
        return JsonToProtobuf.encode(message(messageIndex), JsonText.readData(json));
    }
}
