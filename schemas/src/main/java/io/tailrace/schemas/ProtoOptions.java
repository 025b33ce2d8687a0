// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import com.squareup.wire.schema.internal.parser.OptionElement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts the options of a {@code .proto} file between their text and the fields of Protobuf's option messages.
 *
 * <p>After parsing, an option is an {@link UninterpretedOption} that holds its whole name and the text of its value. An
 * undeclared option stays in that form rather than failing, because other registries accept it too.
 */
final class ProtoOptions {

    private static final String WRITTEN = "uninterpreted_option";
    private static final Pattern NAME_PART = Pattern.compile("\\(([^)]*)\\)|[^.()]+");

    /** The maximum number of options on one element. Interpreting them takes quadratic time. */
    private static final int MAX_OPTIONS = 1_000;

    private ProtoOptions() {}

    /** Adds parsed options to a file, message, field or other element, without interpreting them. */
    static void add(List<OptionElement> written, Message.Builder element) {
        if (written.size() > MAX_OPTIONS) {
            throw new SchemaTooLargeException("an element has more than " + MAX_OPTIONS + " options");
        }
        for (OptionElement option : written) {
            List<String> name = new ArrayList<>(List.of(name(option)));
            OptionElement last = option;
            while (last.getValue() instanceof OptionElement inner) {
                last = inner;
                name.add(name(inner));
            }
            boolean isWord = last.getKind() != OptionElement.Kind.STRING && last.getValue() instanceof String;
            UninterpretedOption.Builder text = UninterpretedOption.newBuilder()
                    .setAggregateValue(isWord ? last.getValue().toString() : writtenValue(last.getValue()));
            text.addNameBuilder().setNamePart(String.join(".", name)).setIsExtension(false);
            Message.Builder options = element.getFieldBuilder(field(element, "options"));
            options.addRepeatedField(field(options, WRITTEN), text.build());
        }
    }

    private static String name(OptionElement option) {
        return option.isParenthesized() ? "(" + option.getName() + ")" : option.getName();
    }

    private static String writtenValue(Object value) {
        if (value instanceof OptionElement.OptionPrimitive word) {
            return word.getValue().toString();
        }
        if (value instanceof List<?> items) {
            return items.stream().map(ProtoOptions::writtenValue).collect(Collectors.joining(", ", "[", "]"));
        }
        if (value instanceof Map<?, ?> fields) {
            return braces(
                    fields.entrySet().stream().map(field -> field.getKey() + ": " + writtenValue(field.getValue())));
        }
        return quoted(value.toString());
    }

    /** Converts uninterpreted options to fields of the options message. Undeclared options stay uninterpreted. */
    static Message interpreted(Message options, String scope, ExtensionRegistry extensions) {
        Message result = options.toBuilder().clearField(field(options, WRITTEN)).build();
        List<UninterpretedOption> unknown = new ArrayList<>();
        for (UninterpretedOption option : written(options)) {
            List<String> path = NAME_PART
                    .matcher(name(option))
                    .results()
                    .map(part -> part.group(1) == null
                            ? part.group()
                            : "[" + fullName(part.group(1), scope, extensions) + "]")
                    .toList();
            String text = String.join(" { ", path) + ": " + option.getAggregateValue()
                    + " }".repeat(Math.max(0, path.size() - 1));
            try {
                Message.Builder builder = result.toBuilder();
                TextFormat.merge(text, extensions, builder);
                result = builder.buildPartial();
            } catch (TextFormat.ParseException e) {
                unknown.add(option);
            }
        }
        return result.toBuilder().setField(field(options, WRITTEN), unknown).buildPartial();
    }

    /** Resolves the name of a custom option, searching from the innermost scope outwards. */
    private static String fullName(String name, String scope, ExtensionRegistry extensions) {
        if (name.startsWith(".")) {
            return name.substring(1);
        }
        for (int end = scope.length(); end > 0; end = scope.lastIndexOf('.', end - 1)) {
            String candidate = scope.substring(0, end) + "." + name;
            if (extensions.findImmutableExtensionByName(candidate) != null) {
                return candidate;
            }
        }
        return name;
    }

    /** Removes the options without a declaration, which no client could decode. */
    static FileDescriptorProto withoutUnknown(FileDescriptorProto file) {
        return ProtoLinker.rewrite(file, (part, scope) -> {
            FieldDescriptor written = part.getDescriptorForType().findFieldByName(WRITTEN);
            return written == null ? part : part.toBuilder().clearField(written).buildPartial();
        });
    }

    /** Prints each option as {@code name = value}. */
    static List<String> print(Message options) {
        List<String> printed = new ArrayList<>();
        options.getAllFields().forEach((field, value) -> {
            String name = field.isExtension() ? "(" + field.getFullName() + ")" : field.getName();
            if (!name.equals(WRITTEN)) {
                values(field, value).forEach(text -> printed.add(name + " = " + text));
            }
        });
        written(options).forEach(option -> printed.add(name(option) + " = " + option.getAggregateValue()));
        return printed;
    }

    private static Stream<String> values(FieldDescriptor field, Object value) {
        Stream<String> texts =
                (value instanceof List<?> items ? items.stream() : Stream.of(value)).map(item -> value(field, item));
        return field.isMapField() ? texts.sorted() : texts;
    }

    private static String value(FieldDescriptor field, Object value) {
        if (value instanceof Message message) {
            return braces(message.getAllFields().entrySet().stream().flatMap(entry -> {
                FieldDescriptor inner = entry.getKey();
                String name = inner.isExtension() ? "[" + inner.getFullName() + "]" : inner.getName();
                return values(inner, entry.getValue()).map(text -> name + ": " + text);
            }));
        }
        if (value instanceof String text) {
            return quoted(text);
        }
        if (value instanceof ByteString bytes) {
            return "\"" + TextFormat.escapeBytes(bytes) + "\"";
        }
        String text = ProtobufToJson.text(value, ProtobufToJson.isUnsigned(field));
        return value instanceof Number ? text.replace("Infinity", "inf").replace("NaN", "nan") : text;
    }

    private static String braces(Stream<String> fields) {
        return fields.collect(Collectors.joining(", ", "{", "}"));
    }

    static String quoted(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (char c : text.toCharArray()) {
            if (c < ' ' || c == '"' || c == '\\') {
                quoted.append(TextFormat.escapeBytes(new byte[] {(byte) c}));
            } else {
                quoted.append(c);
            }
        }
        return quoted.append('"').toString();
    }

    private static List<UninterpretedOption> written(Message options) {
        return ((List<?>) options.getField(field(options, WRITTEN)))
                .stream().map(UninterpretedOption.class::cast).toList();
    }

    private static String name(UninterpretedOption option) {
        return option.getNameList().stream()
                .map(UninterpretedOption.NamePart::getNamePart)
                .collect(Collectors.joining("."));
    }

    private static FieldDescriptor field(MessageOrBuilder message, String name) {
        return message.getDescriptorForType().findFieldByName(name);
    }
}
