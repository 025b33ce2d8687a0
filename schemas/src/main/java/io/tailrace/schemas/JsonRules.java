// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A JSON Schema translated to draft 2020-12, without annotations and ids. Validation and comparison both use this form.
 *
 * @param targets the schemas that {@code $ref} can name: each has the form {@code #/x-targets/N}. The first is the
 *     root.
 * @param withDefault the names of the properties that have a {@code default}, keyed by the identity of their
 *     {@code properties} node
 */
record JsonRules(ArrayNode targets, Map<JsonNode, Set<String>> withDefault) {

    static final String TARGETS = "x-targets";
    static final String REF_PREFIX = "#/" + TARGETS + "/";

    boolean hasDefault(JsonNode schema, String property) {
        return withDefault.getOrDefault(schema.path("properties"), Set.of()).contains(property);
    }

    JsonNode root() {
        return targets.get(0);
    }

    JsonNode target(JsonNode ref) {
        return targets.get(Integer.parseInt(ref.textValue().substring(REF_PREFIX.length())));
    }

    /** The given schemas and all that they include by {@code $ref} and {@code allOf}. A value must match each of them. */
    List<JsonNode> flatten(List<JsonNode> schemas) {
        Set<JsonNode> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        List<JsonNode> all = new ArrayList<>();
        for (Deque<JsonNode> left = new ArrayDeque<>(schemas); !left.isEmpty(); ) {
            JsonNode next = left.remove();
            if (seen.add(next)) {
                all.add(next);
                next.path("allOf").forEach(left::add);
                if (next.has("$ref")) {
                    left.add(target(next.get("$ref")));
                }
            }
        }
        return all;
    }

    /**
     * Returns the subschemas that apply to a property: from {@code properties} and {@code patternProperties}, or else
     * from {@code additionalProperties}.
     */
    static List<JsonNode> ofProperty(JsonNode schema, String name) {
        List<JsonNode> found = new ArrayList<>();
        if (schema.path("properties").has(name)) {
            found.add(schema.get("properties").get(name));
        }
        schema.path("patternProperties").properties().stream()
                .filter(pattern -> BoundedPattern.compile(pattern.getKey()).matches(name))
                .forEach(pattern -> found.add(pattern.getValue()));
        return found.isEmpty() ? List.of(orTrue(schema, "additionalProperties")) : found;
    }

    static JsonNode ofItem(JsonNode schema, int index) {
        return schema.path("prefixItems").has(index) ? schema.get("prefixItems").get(index) : orTrue(schema, "items");
    }

    static JsonNode orTrue(JsonNode schema, String keyword) {
        return schema.has(keyword) ? schema.get(keyword) : BooleanNode.TRUE;
    }

    static Set<String> required(List<JsonNode> schemas) {
        Set<String> names = new LinkedHashSet<>();
        schemas.forEach(schema -> schema.path("required").forEach(name -> names.add(name.textValue())));
        return names;
    }

    /** Returns the names that these schemas declare under {@code properties}. */
    static Set<String> declared(List<JsonNode> schemas) {
        Set<String> names = new LinkedHashSet<>();
        schemas.forEach(schema -> schema.path("properties").fieldNames().forEachRemaining(names::add));
        return names;
    }
}
