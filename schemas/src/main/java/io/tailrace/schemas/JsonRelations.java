// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.NullNode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Proves that a schema of the reader and one of the writer are equal, or share no value. False means that there is no proof. */
final class JsonRelations {

    private static final int MAX_DEPTH_OF_PROPERTIES = 4;

    private final SchemaComparison comparison;
    private final JsonRules reader;
    private final JsonRules writer;
    private final IdentityHashMap<JsonNode, Integer> ids = new IdentityHashMap<>();
    private final Map<List<Integer>, Boolean> equal = new HashMap<>();
    private final Map<List<Object>, JsonValidator> validators = new HashMap<>();

    JsonRelations(SchemaComparison comparison, JsonRules reader, JsonRules writer) {
        this.comparison = comparison;
        this.reader = reader;
        this.writer = writer;
    }

    /**
     * Returns a number that identifies this node instance, for cache keys. Hashing the node's content would take too
     * long.
     */
    int id(JsonNode node) {
        return ids.computeIfAbsent(node, unused -> ids.size());
    }

    boolean areEqual(JsonNode read, JsonNode written) {
        Set<List<Integer>> assumed = new HashSet<>();
        boolean areEqual = areEqual(read, written, assumed);
        if (areEqual) {
            assumed.forEach(pair -> equal.put(pair, true));
        }
        return areEqual;
    }

    private boolean areEqual(JsonNode read, JsonNode written, Set<List<Integer>> assumed) {
        comparison.spend(1);
        if (!read.isContainerNode() || read.getNodeType() != written.getNodeType() || read.size() != written.size()) {
            return read.equals(written);
        }
        List<Integer> pair = List.of(id(read), id(written));
        if (equal.containsKey(pair) || !assumed.add(pair)) {
            return equal.getOrDefault(pair, true);
        }
        boolean areEqual = true;
        for (int i = 0; areEqual && read.isArray() && i < read.size(); i++) {
            areEqual = areEqual(read.get(i), written.get(i), assumed);
        }
        for (Map.Entry<String, JsonNode> member : read.properties()) {
            areEqual = areEqual
                    && areMembersEqual(member.getKey(), member.getValue(), written.path(member.getKey()), assumed);
        }
        if (!areEqual) {
            equal.put(pair, false);
        }
        return areEqual;
    }

    private boolean areMembersEqual(String name, JsonNode read, JsonNode written, Set<List<Integer>> assumed) {
        if (name.equals("$ref") && read.isTextual() && written.isTextual()) {
            return areEqual(reader.target(read), writer.target(written), assumed);
        }
        return name.equals("enum") && read.isArray() ? read.equals(written) : areEqual(read, written, assumed);
    }

    boolean readerAccepts(JsonNode read, JsonNode value) {
        return accepts(reader, read, value);
    }

    private boolean accepts(JsonRules rules, JsonNode schema, JsonNode value) {
        if (schema.isBoolean()) {
            return schema.booleanValue();
        }
        return validators
                .computeIfAbsent(List.of(id(rules.targets()), id(schema)), unused -> {
                    comparison.spend(50);
                    return new JsonValidator(rules, schema);
                })
                .accepts(value, comparison);
    }

    /** All values of this kind that the writer allows, or null if they cannot be listed. */
    @Nullable
    List<JsonNode> values(List<JsonNode> written, JsonKind kind) {
        Stream<JsonNode> candidates =
                switch (kind) {
                    case NULL -> Stream.of(NullNode.instance);
                    case BOOLEAN -> Stream.of(BooleanNode.TRUE, BooleanNode.FALSE);
                    default ->
                        written.stream()
                                .filter(schema -> schema.has("enum"))
                                .findFirst()
                                .map(schema -> schema.get("enum").valueStream())
                                .orElse(null);
                };
        return candidates == null
                ? null
                : candidates
                        .filter(value -> JsonKind.of(value) == kind && writerAccepts(written, value))
                        .toList();
    }

    private boolean writerAccepts(List<JsonNode> written, JsonNode value) {
        return written.stream().allMatch(schema -> accepts(writer, schema, value));
    }

    /** Whether the reader's schema rejects all values of this kind that match the flattened schemas of the writer. */
    boolean areDisjoint(JsonNode read, List<JsonNode> written, JsonKind kind) {
        return areDisjoint(List.of(read), written, kind, 0);
    }

    private boolean areDisjoint(List<JsonNode> schemas, List<JsonNode> written, JsonKind kind, int depth) {
        List<JsonNode> read = reader.flatten(schemas);
        comparison.spend((long) read.size() + written.size());
        if (!JsonKind.allowedBy(read).contains(kind)) {
            return true;
        }
        List<JsonNode> values = values(written, kind);
        if (values != null) {
            return values.stream()
                    .noneMatch(value -> schemas.stream().allMatch(schema -> readerAccepts(schema, value)));
        }
        for (JsonNode schema : read) {
            boolean sharesNoValue = schema.has("enum")
                    && schema.get("enum")
                            .valueStream()
                            .noneMatch(value -> JsonKind.of(value) == kind && writerAccepts(written, value));
            boolean sharesNoBranch = Stream.of("anyOf", "oneOf")
                    .filter(schema::has)
                    .anyMatch(keyword -> schema.get(keyword)
                            .valueStream()
                            .allMatch(branch -> areDisjoint(List.of(branch), written, kind, depth)));
            if (sharesNoValue || sharesNoBranch || JsonLimits.excludes(schema, written, kind)) {
                return true;
            }
        }
        return kind == JsonKind.OBJECT && depth < MAX_DEPTH_OF_PROPERTIES && differInAProperty(read, written, depth);
    }

    private boolean differInAProperty(List<JsonNode> read, List<JsonNode> written, int depth) {
        Set<String> present = JsonRules.required(read);
        present.addAll(JsonRules.required(written));
        return present.stream().anyMatch(name -> {
            List<JsonNode> values = writer.flatten(ofProperty(written, name));
            return JsonKind.allowedBy(values).stream()
                    .allMatch(kind -> areDisjoint(ofProperty(read, name), values, kind, depth + 1));
        });
    }

    List<JsonNode> ofProperty(List<JsonNode> schemas, String name) {
        schemas.forEach(schema ->
                comparison.spend(1 + 10L * schema.path("patternProperties").size()));
        return schemas.stream()
                .flatMap(schema -> JsonRules.ofProperty(schema, name).stream())
                .toList();
    }
}
