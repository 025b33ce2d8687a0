// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Accepts the changes of a JSON Schema that Confluent's registry accepts. It compares the two schemas part by part, and
 * proves nothing: it ignores overlapping branches of {@code oneOf}, conditions and unevaluated properties, and lets a
 * default stand in for a required property. If it rejects a change, {@link JsonComparison} supplies the reasons.
 */
final class JsonEvolution {

    private enum Kind {
        ANYTHING,
        NOTHING,
        ENUM,
        NOT,
        CONDITION,
        NULL,
        BOOLEAN,
        INTEGER,
        NUMBER,
        STRING,
        ARRAY,
        OBJECT,
        ALL_OF,
        ANY_OF,
        ONE_OF
    }

    /**
     * A part of a schema that is compared on its own: the keywords of one {@link Kind}, or a list of branches such as
     * {@code anyOf}.
     */
    private record Part(Kind kind, JsonNode schema, List<Supplier<Part>> branches) {

        Part(Kind kind, JsonNode schema) {
            this(kind, schema, List.of());
        }

        boolean isCombination() {
            return !branches.isEmpty();
        }
    }

    /** The keywords that belong to each type. They determine the types of a schema that has no {@code type} keyword. */
    private static final Map<Kind, List<String>> KEYWORDS = new TreeMap<>(Map.of(
            Kind.NUMBER, List.of("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"),
            Kind.STRING, List.of("minLength", "maxLength", "pattern"),
            Kind.ARRAY, List.of("items", "prefixItems", "minItems", "maxItems", "uniqueItems", "contains"),
            Kind.OBJECT,
                    List.of(
                            "properties",
                            "required",
                            "minProperties",
                            "maxProperties",
                            "additionalProperties",
                            "patternProperties",
                            "propertyNames",
                            "dependentRequired",
                            "dependentSchemas")));

    private final SchemaComparison comparison;
    private final JsonRules reader;
    private final JsonRules writer;
    private final boolean lenient;
    private final Map<JsonNode, Part> parts = new IdentityHashMap<>();
    private final Map<Part, Map<Part, Boolean>> results = new IdentityHashMap<>();

    JsonEvolution(SchemaComparison comparison, JsonRules reader, JsonRules writer, boolean lenient) {
        this.comparison = comparison;
        this.reader = reader;
        this.writer = writer;
        this.lenient = lenient;
    }

    void compare() {
        try {
            if (!accepts(reader.root(), writer.root())) {
                comparison.report("", "the change is not compatible");
            }
        } catch (InvalidDataException e) {
            comparison.report("", "the schemas are too complex to compare: " + e.getMessage());
        }
    }

    private Part part(JsonRules rules, JsonNode schema) {
        Part part = parts.get(schema);
        if (part == null) {
            part = split(rules, schema);
            parts.put(schema, part);
        }
        return part;
    }

    /**
     * Splits a schema into parts, such as its {@code $ref}, its {@code enum} and its type. Several parts are combined
     * as an {@code allOf}.
     */
    private Part split(JsonRules rules, JsonNode schema) {
        List<Supplier<Part>> aspects = new ArrayList<>();
        Consumer<Part> add = part -> aspects.add(() -> part);
        if (schema.has("$ref")) {
            aspects.add(() -> part(rules, rules.target(schema.get("$ref"))));
        }
        for (Kind kind : List.of(Kind.ENUM, Kind.NOT, Kind.CONDITION, Kind.ALL_OF, Kind.ANY_OF, Kind.ONE_OF)) {
            JsonNode value = schema.get(keyword(kind));
            if (value != null && keyword(kind).endsWith("Of")) {
                add.accept(new Part(
                        kind,
                        value,
                        value.valueStream()
                                .<Supplier<Part>>map(branch -> () -> part(rules, branch))
                                .toList()));
            } else if (value != null) {
                add.accept(new Part(kind, value));
            }
        }
        JsonNode type = schema.path("type");
        if (type.isArray()) {
            List<Supplier<Part>> types = type.valueStream()
                    .map(name -> typed(name, schema))
                    .<Supplier<Part>>map(part -> () -> part)
                    .toList();
            add.accept(new Part(Kind.ANY_OF, schema, types));
        } else if (type.isTextual()) {
            add.accept(typed(type, schema));
        } else {
            KEYWORDS.forEach((kind, keywords) -> {
                if (keywords.stream().anyMatch(schema::has)) {
                    add.accept(new Part(kind, schema));
                }
            });
        }
        return switch (aspects.size()) {
            case 0 -> new Part(schema.asBoolean(true) ? Kind.ANYTHING : Kind.NOTHING, schema);
            case 1 -> aspects.get(0).get();
            default -> new Part(Kind.ALL_OF, schema, aspects);
        };
    }

    private static String keyword(Kind kind) {
        return kind == Kind.CONDITION
                ? "if"
                : kind.name().toLowerCase(Locale.ROOT).replace("_of", "Of");
    }

    private static Part typed(JsonNode name, JsonNode schema) {
        return new Part(Kind.valueOf(name.textValue().toUpperCase(Locale.ROOT)), schema);
    }

    private boolean accepts(JsonNode read, JsonNode written) {
        return accepts(part(reader, read), part(writer, written));
    }

    /**
     * Returns true if the reader's part accepts the writer's. To end cycles in recursive schemas, a pair that is
     * already being compared counts as compatible.
     */
    private boolean accepts(Part read, Part written) {
        comparison.spend(4);
        Map<Part, Boolean> known = results.computeIfAbsent(read, any -> new IdentityHashMap<>(2));
        Boolean earlier = known.putIfAbsent(written, true);
        if (earlier != null) {
            return earlier;
        }
        boolean accepts = decide(read, written);
        known.put(written, accepts);
        return accepts;
    }

    private boolean decide(Part read, Part written) {
        if (read.kind() == Kind.ANYTHING || written.kind() == Kind.NOTHING) {
            return true;
        }
        if (read.isCombination() && written.isCombination()) {
            return combinations(read, written);
        }
        if (read.isCombination()) {
            return (read.kind() != Kind.ALL_OF || read.branches().size() == 1)
                    && read.branches().stream().anyMatch(branch -> accepts(branch.get(), written));
        }
        if (written.isCombination()) {
            return (written.kind() == Kind.ALL_OF || written.branches().size() == 1)
                    && written.branches().stream().anyMatch(branch -> accepts(read, branch.get()));
        }
        if (read.kind() != written.kind() && !(read.kind() == Kind.NUMBER && written.kind() == Kind.INTEGER)) {
            return false;
        }
        JsonNode after = read.schema();
        JsonNode before = written.schema();
        comparison.spend((long) after.size() + before.size());
        return switch (written.kind()) {
            case ENUM ->
                after.valueStream()
                        .collect(Collectors.toSet())
                        .containsAll(before.valueStream().toList());
            case NOT -> accepts(part(writer, before), part(reader, after));
            case INTEGER -> keepsLimits(after, before, JsonKind.INTEGER);
            case NUMBER -> keepsLimits(after, before, JsonKind.FRACTION);
            case STRING -> keepsLimits(after, before, JsonKind.STRING);
            case ARRAY -> keepsLimits(after, before, JsonKind.ARRAY) && items(after, before);
            case OBJECT ->
                keepsLimits(after, before, JsonKind.OBJECT) && properties(after, before) && dependencies(after, before);
            default -> true;
        };
    }

    private static boolean keepsLimits(JsonNode read, JsonNode written, JsonKind kind) {
        return JsonLimits.violated(read, List.of(written), kind).isEmpty();
    }

    /**
     * Compares two lists of branches. The reader may add branches to {@code anyOf} and {@code oneOf}, and remove
     * branches from {@code allOf}. The remaining branches must match one to one.
     */
    private boolean combinations(Part read, Part written) {
        int readCount = read.branches().size();
        int writtenCount = written.branches().size();
        boolean isWider = read.kind() == written.kind()
                || read.kind() == Kind.ANY_OF
                || (writtenCount == 1 && (readCount == 1 || read.kind() == Kind.ONE_OF))
                || (readCount == 1 && written.kind() == Kind.ALL_OF);
        if (!isWider
                || (readCount > writtenCount && read.kind() == Kind.ALL_OF)
                || (readCount < writtenCount && written.kind() != Kind.ALL_OF)) {
            return false;
        }
        Map<Integer, Integer> partners = new HashMap<>();
        for (int branch = 0; branch < writtenCount; branch++) {
            findPartner(read, written, branch, partners, new HashSet<>());
        }
        return partners.size() == Math.min(readCount, writtenCount);
    }

    /**
     * Finds a branch of the reader that accepts the writer's branch, and reassigns earlier matches if necessary (an
     * augmenting path in a bipartite matching). It tries the same index first, which usually matches.
     *
     * @param partners the matches so far: the writer's branch index by the reader's
     */
    private boolean findPartner(
            Part read, Part written, int branch, Map<Integer, Integer> partners, Set<Integer> visited) {
        int count = read.branches().size();
        for (int i = 0; i < count; i++) {
            int candidate = (branch + i) % count;
            if (accepts(
                            read.branches().get(candidate).get(),
                            written.branches().get(branch).get())
                    && visited.add(candidate)) {
                Integer rival = partners.get(candidate);
                if (rival == null || findPartner(read, written, rival, partners, visited)) {
                    partners.put(candidate, branch);
                    return true;
                }
            }
        }
        return false;
    }

    private boolean items(JsonNode read, JsonNode written) {
        int positions = Math.max(
                read.path("prefixItems").size(), written.path("prefixItems").size());
        return IntStream.rangeClosed(0, positions)
                .allMatch(i -> accepts(JsonRules.ofItem(read, i), JsonRules.ofItem(written, i)));
    }

    /**
     * Returns true if the reader's properties accept the writer's. A name in the reader's {@code required} counts only
     * if the reader also declares that property.
     */
    private boolean properties(JsonNode read, JsonNode written) {
        Set<String> newlyRequired = JsonRules.required(List.of(read));
        comparison.spend((long) newlyRequired.size() + written.path("required").size());
        newlyRequired.removeAll(JsonRules.required(List.of(written)));
        for (String name : JsonRules.declared(List.of(read, written))) {
            comparison.spend(1
                    + 10L
                            * (read.path("patternProperties").size()
                                    + written.path("patternProperties").size()));
            boolean isRead = read.path("properties").has(name);
            if (isRead && newlyRequired.contains(name) && !reader.hasDefault(read, name)) {
                return false;
            }
            boolean isExempt = lenient && !(isRead && written.path("properties").has(name));
            if (!isExempt
                    && !accepts(
                            JsonRules.ofProperty(read, name).get(0),
                            JsonRules.ofProperty(written, name).get(0))) {
                return false;
            }
        }
        return lenient
                || accepts(
                        JsonRules.orTrue(read, "additionalProperties"),
                        JsonRules.orTrue(written, "additionalProperties"));
    }

    private boolean dependencies(JsonNode read, JsonNode written) {
        for (Map.Entry<String, JsonNode> names : read.path("dependentRequired").properties()) {
            Set<JsonNode> before = written.path("dependentRequired")
                    .path(names.getKey())
                    .valueStream()
                    .collect(Collectors.toSet());
            comparison.spend(1L + before.size() + names.getValue().size());
            if (!names.getValue().valueStream().allMatch(before::contains)) {
                return false;
            }
        }
        return read.path("dependentSchemas")
                .propertyStream()
                .allMatch(schema -> accepts(
                        schema.getValue(), JsonRules.orTrue(written.path("dependentSchemas"), schema.getKey())));
    }
}
