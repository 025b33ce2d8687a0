// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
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

    static ParsedSchema parse(String text, Map<String, String> references, boolean validate, ParseBudget budget) {
        AvroParser parser = new AvroParser(budget);
        references.forEach((name, referenced) -> {
            try {
                parser.parse(referenced, false);
            } catch (SchemaTooLargeException e) {
                throw e;
            } catch (RuntimeException e) {
                throw new InvalidSchemaException("reference '" + name + "': " + e.getMessage(), e);
            }
        });
        List<Schema> referenced = parser.types();
        return new AvroSchema(parser.parse(text, validate), referenced);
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
            JsonNode value = normalized(name, attribute.getValue(), node.path("type"));
            if (STANDARD.contains(name)) {
                copy.set(name, value);
            } else {
                custom.put(name, value);
            }
        });
        return copy.setAll(custom);
    }

    private static JsonNode normalized(String attribute, JsonNode value, JsonNode type) {
        if (attribute.equals("aliases") && value.isArray()) {
            return JsonNodeFactory.instance
                    .arrayNode()
                    .addAll(value.valueStream()
                            .sorted(Comparator.comparing(JsonNode::asText))
                            .toList());
        }
        if (attribute.equals("default")) {
            return JsonText.sort(withFractions(value, type));
        }
        return NESTED.contains(attribute) ? normalized(value) : JsonText.sort(value);
    }

    /** Writes {@code 0} as {@code 0.0} where the type is float or double. A default belongs to the first branch of a union. */
    private static JsonNode withFractions(JsonNode value, JsonNode type) {
        JsonNode first = type.isArray() ? type.path(0) : type;
        String name = (first.isObject() ? first.path("type") : first).asText();
        if (value.isIntegralNumber() && (name.equals("double") || name.equals("float"))) {
            return DoubleNode.valueOf(value.doubleValue());
        }
        if (value instanceof ArrayNode items) {
            for (int i = 0; i < items.size(); i++) {
                items.set(i, withFractions(items.get(i), first.path("items")));
            }
        } else if (name.equals("map")) {
            value.properties().forEach(entry -> entry.setValue(withFractions(entry.getValue(), first.path("values"))));
        }
        return value;
    }

    @Override
    public Set<String> fieldNames() {
        return schema.getType() == Schema.Type.RECORD
                ? schema.getFields().stream().map(Schema.Field::name).collect(Collectors.toSet())
                : Set.of();
    }

    @Override
    public @Nullable String recordName(List<Integer> messageIndex) {
        return switch (schema.getType()) {
            case RECORD, ENUM, FIXED -> schema.getFullName();
            default -> null;
        };
    }

    @Override
    public List<String> problemsReading(ParsedSchema writer, CompatibilityCheck check) {
        return writer instanceof AvroSchema avro
                ? SchemaComparison.run(check, comparison -> new AvroComparison(comparison).compare(schema, avro.schema))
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
