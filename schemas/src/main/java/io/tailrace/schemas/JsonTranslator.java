// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.PatternSyntaxException;

/** Checks the keywords of a JSON Schema of any draft, and translates them to {@link JsonRules}. */
final class JsonTranslator {

    private static final Set<String> TYPES =
            Set.of("null", "boolean", "integer", "number", "string", "array", "object");
    private static final Set<String> SINCE_2019 = Set.of(
            "dependentRequired",
            "dependentSchemas",
            "unevaluatedProperties",
            "unevaluatedItems",
            "minContains",
            "maxContains",
            "$recursiveRef",
            "$dynamicRef");

    /** Keywords that apply schemas to the value itself, not to a part of it. */
    private static final List<String> IN_PLACE =
            List.of("$ref", "allOf", "anyOf", "oneOf", "not", "if", "then", "else", "dependentSchemas");

    private static final long BYTES_PER_SCHEMA = 160;
    private static final long BYTES_PER_KEYWORD = 40;
    private static final int MAX_PLACE_CHARS = 500;

    private final JsonDocuments documents;
    private final boolean validate;
    private final IdentityHashMap<JsonNode, Integer> numbers = new IdentityHashMap<>();
    private final List<Map.Entry<String, JsonNode>> targets = new ArrayList<>();
    private final Map<JsonNode, Set<String>> withDefault = new IdentityHashMap<>();
    private final ParseBudget budget;
    private int translated;

    private JsonTranslator(JsonDocuments documents, boolean validate, ParseBudget budget) {
        this.budget = budget;
        this.documents = documents;
        this.validate = validate;
    }

    /** @param validate false to ignore malformed keywords */
    static JsonRules translate(JsonDocuments documents, boolean validate, ParseBudget budget) {
        JsonTranslator translator = new JsonTranslator(documents, validate, budget);
        JsonRules rules = new JsonRules(JsonNodeFactory.instance.arrayNode(), translator.withDefault);
        translator.number("#", documents.root());
        for (int i = 0; i < translator.targets.size(); i++) {
            Map.Entry<String, JsonNode> target = translator.targets.get(i);
            rules.targets().add(translator.schema(target.getValue(), target.getKey()));
        }
        IdentityHashMap<JsonNode, Boolean> finished = new IdentityHashMap<>();
        for (int i = 0; validate && i < rules.targets().size(); i++) {
            rejectLoop(rules, rules.targets().get(i), translator.targets.get(i).getKey(), finished);
        }
        return rules;
    }

    private int number(String place, JsonNode target) {
        return numbers.computeIfAbsent(target, unused -> {
            targets.add(Map.entry(place, target));
            return targets.size() - 1;
        });
    }

    private JsonNode schema(JsonNode source, String place) {
        if (source.isBoolean()) {
            return source;
        }
        require(source.isObject(), place, "a schema: an object, true or false");
        if (++translated > SchemaComparison.MAX_STEPS / 4) {
            throw new SchemaTooLargeException("the schema has too many parts");
        }
        budget.spend(BYTES_PER_SCHEMA + BYTES_PER_KEYWORD * source.size());
        int draft = documents.scope(source).draft();
        ObjectNode rules = JsonNodeFactory.instance.objectNode();
        for (Map.Entry<String, JsonNode> member : source.properties()) {
            String keyword = member.getKey();
            boolean isIgnored =
                    draft < 2019 && (SINCE_2019.contains(keyword) || (source.has("$ref") && !keyword.equals("$ref")));
            try {
                if (!isIgnored) {
                    keyword(source, draft, keyword, child(place, keyword), rules);
                }
            } catch (InvalidSchemaException e) {
                if (validate || e instanceof SchemaTooLargeException) {
                    throw e;
                }
            }
        }
        if (IN_PLACE.stream().noneMatch(rules::has) && rules.has("unevaluatedProperties")) {
            rules.putIfAbsent("additionalProperties", rules.remove("unevaluatedProperties"));
        }
        return rules.isEmpty() ? BooleanNode.TRUE : rules;
    }

    private void keyword(JsonNode source, int draft, String keyword, String place, ObjectNode rules) {
        JsonNode value = source.get(keyword);
        switch (keyword) {
            case "$ref", "$recursiveRef", "$dynamicRef" -> rules.put("$ref", reference(source, value, place));
            case "type" -> rules.set(keyword, types(value, place));
            case "enum" -> {
                require(value.isArray() && JsonValidator.hasSmallNumbers(value), place, "an array of values");
                rules.set(keyword, value);
            }
            case "const" -> {
                require(JsonValidator.hasSmallNumbers(value), place, "a value with shorter numbers");
                (source.has("enum") ? rules.withArrayProperty("allOf").addObject() : rules)
                        .putArray("enum")
                        .add(value);
            }
            case "allOf", "anyOf", "oneOf" -> {
                require(!value.isEmpty(), place, "an array of one or more schemas");
                ArrayNode branches = schemas(value, place);
                rules.withArrayProperty(keyword).addAll(branches);
            }
            case "not",
                    "if",
                    "then",
                    "else",
                    "contains",
                    "propertyNames",
                    "additionalProperties",
                    "unevaluatedProperties",
                    "unevaluatedItems" -> rules.set(keyword, schema(value, place));
            case "items" ->
                rules.set(
                        value.isArray() ? "prefixItems" : keyword,
                        value.isArray() ? schemas(value, place) : schema(value, place));
            case "prefixItems" -> {
                if (draft >= 2020) {
                    rules.set(keyword, schemas(value, place));
                }
            }
            case "additionalItems" -> {
                if (source.path("items").isArray()) {
                    rules.set("items", schema(value, place));
                }
            }
            case "properties", "patternProperties", "dependencies", "dependentSchemas", "dependentRequired" ->
                members(keyword, value, place, rules);
            case "required" -> rules.set(keyword, names(value, place));
            case "minimum", "maximum" -> {
                String exclusive = keyword.equals("minimum") ? "exclusiveMinimum" : "exclusiveMaximum";
                rules.set(source.path(exclusive).booleanValue() ? exclusive : keyword, number(value, place));
            }
            case "exclusiveMinimum", "exclusiveMaximum" -> {
                if (!value.isBoolean()) {
                    rules.set(keyword, number(value, place));
                }
            }
            case "multipleOf" -> {
                require(number(value, place).decimalValue().signum() > 0, place, "a number above 0");
                rules.set(keyword, value);
            }
            case "minLength",
                    "maxLength",
                    "minItems",
                    "maxItems",
                    "minProperties",
                    "maxProperties",
                    "minContains",
                    "maxContains" -> {
                require(
                        number(value, place).canConvertToExactIntegral()
                                && value.decimalValue().signum() >= 0,
                        place,
                        "an integer of 0 or more");
                rules.put(keyword, value.canConvertToInt() ? value.intValue() : Integer.MAX_VALUE);
            }
            case "uniqueItems" -> {
                require(value.isBoolean(), place, "true or false");
                rules.set(keyword, value);
            }
            case "pattern" -> {
                require(value.isTextual(), place, "a string");
                rules.put(keyword, pattern(value.textValue(), place));
            }
            default -> {} // other keywords are annotations
        }
    }

    private String reference(JsonNode source, JsonNode ref, String place) {
        require(ref.isTextual(), place, "a string");
        JsonNode target = documents.target(source, ref.textValue());
        if (target == null) {
            throw new InvalidSchemaException(place + ": " + ref
                    + " is neither in the schema nor among its references; the registry fetches nothing");
        }
        require(target.isObject() || target.isBoolean(), place, "a reference to a schema");
        return JsonRules.REF_PREFIX + number(ref.textValue(), target);
    }

    private void members(String keyword, JsonNode value, String place, ObjectNode rules) {
        require(value.isObject(), place, "an object");
        for (Map.Entry<String, JsonNode> member : value.properties()) {
            String name = keyword.equals("patternProperties") ? pattern(member.getKey(), place) : member.getKey();
            String inner = child(place, name);
            if (keyword.equals("dependentRequired")
                    || (keyword.equals("dependencies") && member.getValue().isArray())) {
                JsonNode names = names(member.getValue(), inner);
                rules.withObjectProperty("dependentRequired").set(name, names);
            } else {
                JsonNode schema = schema(member.getValue(), inner);
                rules.withObjectProperty(keyword.equals("dependencies") ? "dependentSchemas" : keyword)
                        .set(name, schema);
                if (keyword.equals("properties") && hasDefault(member.getValue())) {
                    withDefault
                            .computeIfAbsent(rules.get(keyword), any -> new HashSet<>())
                            .add(name);
                }
            }
        }
    }

    private boolean hasDefault(JsonNode schema) {
        JsonNode target = schema.path("$ref").isTextual()
                ? documents.target(schema, schema.get("$ref").textValue())
                : null;
        return schema.has("default") || (target != null && target.has("default"));
    }

    /**
     * Appends a name to a path for error messages. A long path is cut to its end, because each nested schema copies it.
     */
    private static String child(String place, String name) {
        String path = place + "/" + name;
        return path.length() > MAX_PLACE_CHARS ? "..." + path.substring(path.length() - MAX_PLACE_CHARS) : path;
    }

    private ArrayNode schemas(JsonNode value, String place) {
        require(value.isArray(), place, "an array of schemas");
        ArrayNode schemas = JsonNodeFactory.instance.arrayNode();
        value.forEach(item -> schemas.add(schema(item, place + "/" + schemas.size())));
        return schemas;
    }

    private static JsonNode types(JsonNode value, String place) {
        JsonNode types =
                value.isArray() ? value : JsonNodeFactory.instance.arrayNode().add(value);
        require(
                !types.isEmpty()
                        && types.valueStream().allMatch(type -> type.isTextual() && TYPES.contains(type.textValue())),
                place,
                "null, boolean, integer, number, string, array or object, as a string or an array of strings");
        return value;
    }

    private static JsonNode names(JsonNode value, String place) {
        require(value.isArray() && value.valueStream().allMatch(JsonNode::isTextual), place, "an array of strings");
        return value;
    }

    private static JsonNode number(JsonNode value, String place) {
        require(value.isNumber() && JsonValidator.hasSmallNumbers(value), place, "a number");
        return value;
    }

    private static String pattern(String pattern, String place) {
        try {
            BoundedPattern.compile(pattern);
            return pattern;
        } catch (PatternSyntaxException e) {
            throw new InvalidSchemaException(place + ": invalid regular expression: " + e.getDescription(), e);
        }
    }

    private static void require(boolean holds, String place, String expected) {
        if (!holds) {
            throw new InvalidSchemaException(place + ": expected " + expected);
        }
    }

    /**
     * Rejects a schema that includes itself without descending into a property or item, because its validation would
     * never end.
     */
    private static void rejectLoop(
            JsonRules rules, JsonNode schema, String place, IdentityHashMap<JsonNode, Boolean> finished) {
        Boolean earlier = finished.putIfAbsent(schema, false);
        if (earlier != null) {
            require(earlier, place, "a schema that does not include itself, except for a property or an item");
            return;
        }
        for (String keyword : IN_PLACE) {
            JsonNode value = schema.path(keyword);
            if (value.isArray() || keyword.equals("dependentSchemas")) {
                value.forEach(part -> rejectLoop(rules, part, place, finished));
            } else if (!value.isMissingNode()) {
                rejectLoop(rules, value.isTextual() ? rules.target(value) : value, place, finished);
            }
        }
        finished.put(schema, true);
    }
}
