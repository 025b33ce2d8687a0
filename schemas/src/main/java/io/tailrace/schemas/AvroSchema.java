// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaParseException;
import org.jspecify.annotations.Nullable;

/** An Avro schema, parsed and printed by Apache Avro. */
final class AvroSchema implements ParsedSchema {

    /** Avro prints these attributes in a fixed order, and custom ones in the order of the input. */
    private static final Set<String> STANDARD = Set.of(
            "type", "name", "namespace", "doc", "fields", "symbols", "items", "values", "size", "default", "order");

    private static final Set<String> NESTED = Set.of("type", "fields", "items", "values");

    private final Schema schema;
    private final String text;

    @SuppressWarnings("deprecation") // Avro has no other way to print references by name.
    private AvroSchema(Schema schema, Collection<Schema> referenced) {
        this.schema = schema;
        this.text = schema.toString(referenced, false);
    }

    static ParsedSchema parse(String text, Map<String, String> references, boolean validate) {
        Map<String, Schema> known = new LinkedHashMap<>();
        references.forEach((name, referenced) -> {
            try {
                parseWith(known, referenced, false);
            } catch (RuntimeException e) {
                throw new InvalidSchemaException("reference '" + name + "': " + e.getMessage(), e);
            }
        });
        List<Schema> referenced = List.copyOf(known.values());
        return new AvroSchema(parseWith(known, text, validate), referenced);
    }

    /** Parses a text that may use the known types or repeat their definitions, and adds its own types to them. */
    private static Schema parseWith(Map<String, Schema> known, String text, boolean validate) {
        Map<String, Schema> usable = new LinkedHashMap<>(known);
        while (true) {
            Schema.Parser parser = new Schema.Parser(
                            validate ? NameValidator.UTF_VALIDATOR : NameValidator.NO_VALIDATION)
                    .setValidateDefaults(validate)
                    .addTypes(usable.values());
            try {
                Schema schema = parser.parse(text);
                parser.getTypes().forEach(known::putIfAbsent);
                return schema;
            } catch (SchemaParseException e) {
                if (e.getCause() instanceof JsonProcessingException syntax) {
                    throw new InvalidSchemaException(JsonText.describe(syntax), e);
                }
                if (usable.remove(String.valueOf(e.getMessage()).replace("Can't redefine: ", "")) == null) {
                    throw e;
                }
            }
        }
    }

    @Override
    public SchemaType type() {
        return SchemaType.AVRO;
    }

    @Override
    public String text() {
        return text;
    }

    @Override
    public String normalizedText() {
        return normalized(JsonText.readSchema(text)).toString();
    }

    @Override
    public String inlinedText() {
        return normalized(JsonText.readSchema(schema.toString())).toString();
    }

    private static JsonNode normalized(JsonNode node) {
        if (node.isArray()) {
            ArrayNode copy = JsonNodeFactory.instance.arrayNode();
            node.forEach(item -> copy.add(normalized(item)));
            return copy;
        }
        if (!node.isObject()) {
            return node;
        }
        ObjectNode copy = JsonNodeFactory.instance.objectNode();
        Map<String, JsonNode> custom = new TreeMap<>();
        node.properties().forEach(attribute -> {
            String name = attribute.getKey();
            JsonNode value =
                    NESTED.contains(name) ? normalized(attribute.getValue()) : JsonText.sorted(attribute.getValue());
            if (STANDARD.contains(name)) {
                copy.set(name, value);
            } else {
                custom.put(name, value);
            }
        });
        return copy.setAll(custom);
    }

    @Override
    public @Nullable String recordName(List<Integer> messageIndex) {
        return switch (schema.getType()) {
            case RECORD, ENUM, FIXED -> schema.getFullName();
            default -> null;
        };
    }

    @Override
    public List<String> problemsReading(ParsedSchema writer, boolean lenient) {
        return writer instanceof AvroSchema avro
                ? SchemaComparison.run(comparison -> new AvroComparison(comparison).compare(schema, avro.schema))
                : SchemaComparison.ofTypes(this, writer);
    }

    @Override
    public String toJson(ByteBuffer payload, List<Integer> messageIndex, int maxLength) {
        return AvroToJson.decode(schema, payload, maxLength);
    }

    @Override
    public byte[] fromJson(String json, List<Integer> messageIndex) {
        return JsonToAvro.encode(schema, JsonText.readData(json), json.length());
    }
}
