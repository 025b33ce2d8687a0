// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaParseException;
import org.apache.avro.util.internal.Accessor;

/** Parses an Avro schema after its references, within limits of work and memory that Apache Avro lacks. */
final class AvroParser {

    /**
     * The maximum number of characters to parse in total. Each repeated definition of a referenced type makes Avro
     * parse the text again.
     */
    private static final long MAX_WORK = 100_000_000;

    private static final int WORK_PER_TYPE = 50;
    private static final JsonFactory SCANNER =
            JsonFactory.builder().enable(JsonReadFeature.ALLOW_JAVA_COMMENTS).build();

    private final ParseBudget budget;
    private final Map<String, Schema> known = new LinkedHashMap<>();
    private long work;

    AvroParser(ParseBudget budget) {
        this.budget = budget;
    }

    /** Returns the named types of all texts so far. */
    List<Schema> types() {
        return List.copyOf(known.values());
    }

    /** Parses a text that may use the known types or repeat their definitions, and adds its own types to them. */
    Schema parse(String text, boolean validate) {
        budget.spend(2 * ParseBudget.ofJson(text));
        budget.spend(fullNameBytes(text));
        Map<String, Schema> usable = new LinkedHashMap<>(known);
        while (true) {
            spend(text.length() + (long) WORK_PER_TYPE * usable.size());
            Schema.Parser parser = new Schema.Parser(
                            validate ? NameValidator.UTF_VALIDATOR : NameValidator.NO_VALIDATION)
                    .setValidateDefaults(false)
                    .addTypes(usable.values());
            try {
                Schema schema = parser.parse(text);
                parser.getTypes().forEach((name, type) -> {
                    if (known.putIfAbsent(name, type) == null && validate && type.getType() == Schema.Type.RECORD) {
                        type.getFields().forEach(field -> checkDefault(type, field));
                    }
                });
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

    /** Estimates the heap for the full names in a schema. Avro copies the namespace into each name, alias and type. */
    private static long fullNameBytes(String text) {
        long longestNamespace = 0;
        long strings = 0;
        try (JsonParser parser = SCANNER.createParser(text)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token == JsonToken.VALUE_STRING) {
                    strings++;
                    if ("namespace".equals(parser.currentName())) {
                        longestNamespace = Math.max(longestNamespace, parser.getTextLength());
                    } else if ("name".equals(parser.currentName())) {
                        longestNamespace =
                                Math.max(longestNamespace, parser.getText().lastIndexOf('.'));
                    }
                }
            }
        } catch (JsonProcessingException e) {
            throw new InvalidSchemaException(JsonText.describe(e), e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return longestNamespace * strings;
    }

    private void checkDefault(Schema record, Schema.Field field) {
        if (field.hasDefaultValue() && !isValid(field.schema(), Accessor.defaultValue(field))) {
            throw new InvalidSchemaException("the default of " + record.getFullName() + "." + field.name()
                    + " is not a valid " + field.schema().getFullName() + ": "
                    + JsonText.shortened(Accessor.defaultValue(field).toString()));
        }
    }

    /**
     * Returns true if a default value matches its type. Avro's own check also follows the defaults of missing fields,
     * which takes exponential time. This method checks each default only once.
     */
    private boolean isValid(Schema type, JsonNode value) {
        spend(10);
        return switch (type.getType()) {
            case NULL -> value.isNull();
            case BOOLEAN -> value.isBoolean();
            case INT -> value.isIntegralNumber() && value.canConvertToInt();
            case LONG -> value.isIntegralNumber() && value.canConvertToLong();
            case FLOAT, DOUBLE -> value.isNumber();
            case STRING, BYTES, ENUM, FIXED -> value.isTextual();
            case ARRAY -> value.isArray() && value.valueStream().allMatch(item -> isValid(type.getElementType(), item));
            case MAP -> value.isObject() && value.valueStream().allMatch(item -> isValid(type.getValueType(), item));
            case UNION -> type.getTypes().stream().anyMatch(branch -> isValid(branch, value));
            case RECORD -> value.isObject() && type.getFields().stream().allMatch(field -> isValidMember(field, value));
        };
    }

    private boolean isValidMember(Schema.Field field, JsonNode record) {
        spend(10);
        return record.has(field.name()) ? isValid(field.schema(), record.get(field.name())) : field.hasDefaultValue();
    }

    private void spend(long amount) {
        work += amount;
        if (work > MAX_WORK) {
            throw new SchemaTooLargeException(
                    "the schema takes too long to parse; simplify its defaults, and do not repeat the definitions of referenced types");
        }
    }
}
