// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@code .proto} file with its imports. */
final class ProtobufSchema implements ParsedSchema {

    private final FileDescriptor file;
    private final String text;

    private ProtobufSchema(FileDescriptor file, String text) {
        this.file = file;
        this.text = text;
    }

    static ParsedSchema parse(String text, Map<String, String> references, boolean validate) {
        ProtoLinker linker = new ProtoLinker(references);
        FileDescriptorProto written = linker.read("default", text);
        FileDescriptor file = linker.link(written);
        ProtoRules.check(file, validate);
        return new ProtobufSchema(file, ProtoPrinter.print(written, false));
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
        return ProtoPrinter.print(file.toProto(), true);
    }

    @Override
    public String serializedText() {
        return Base64.getEncoder()
                .encodeToString(ProtoOptions.withoutUnknown(file.toProto()).toByteArray());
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
            index.addFirst(at.getIndex());
        }
        return List.copyOf(index);
    }

    private Descriptor message(List<Integer> index) {
        Descriptor found = messageAt(file.getMessageTypes(), index.isEmpty() ? 0 : index.getFirst(), index);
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
        // Serializers that count messages in the text do not see the entry types of maps.
        return messageAt(
                messages.stream()
                        .filter(message -> !ProtoLinker.isMapEntry(message))
                        .toList(),
                position,
                index);
    }

    @Override
    public List<String> problemsReading(ParsedSchema writer, boolean lenient) {
        return writer instanceof ProtobufSchema protobuf
                ? SchemaComparison.run(comparison -> new ProtobufComparison(comparison).compare(file, protobuf.file))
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
