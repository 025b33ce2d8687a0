// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Proves that a reader's JSON Schema accepts each value that a writer's schema accepts. What it cannot prove, it reports as a problem.
 *
 * <p>It splits the writer's values into cases, by kind and by branch of {@code anyOf} and {@code oneOf}. Each case must satisfy each keyword of
 * the reader. A pair of schemas that is met again inside its own proof counts as compatible, which ends cycles.
 */
final class JsonComparison {

    private static final int MAX_PROBLEMS = 20;

    private final SchemaComparison comparison;
    private final JsonRules reader;
    private final JsonRules writer;
    private final boolean lenient;
    private final JsonRelations relations;
    private final Map<List<Integer>, List<Problem>> results = new HashMap<>();

    /**
     * The keys of the cached comparisons that found no problem, oldest first. They are provisional, because they may
     * assume that an enclosing, unfinished comparison succeeds.
     */
    private final List<List<Integer>> assumed = new ArrayList<>();

    private record Problem(String path, String text) {

        Problem in(String name) {
            return new Problem(path.isEmpty() || path.startsWith("[") ? name + path : name + "." + path, text);
        }
    }

    /**
     * One case of the proof: the JSON values of one kind that match all {@code schemas} and none of {@code excluded}.
     */
    private record Case(JsonKind kind, List<JsonNode> schemas, List<JsonNode> excluded) {}

    JsonComparison(SchemaComparison comparison, JsonRules reader, JsonRules writer, boolean lenient) {
        this.comparison = comparison;
        this.reader = reader;
        this.writer = writer;
        this.lenient = lenient;
        this.relations = new JsonRelations(comparison, reader, writer);
    }

    void compare() {
        try {
            check(reader.root(), List.of(writer.root()))
                    .forEach(problem -> comparison.report(problem.path(), problem.text()));
        } catch (InvalidDataException e) {
            comparison.report("", "the schemas are too complex to compare: " + e.getMessage());
        }
    }

    private List<Problem> check(JsonNode read, List<JsonNode> written) {
        List<JsonNode> all = writer.flatten(written);
        comparison.spend(all.size());
        List<Integer> key =
                Stream.concat(Stream.of(read), all.stream()).map(relations::id).toList();
        List<Problem> known = results.putIfAbsent(key, List.of());
        if (known != null) {
            return known;
        }
        int mark = assumed.size();
        assumed.add(key);
        Set<Problem> problems = new LinkedHashSet<>();
        if (!acceptsAsItIs(read, all)) {
            JsonKind.allowedBy(all).forEach(kind -> split(read, new Case(kind, all, List.of()), Set.of(), problems));
        }
        if (problems.isEmpty()) {
            return List.of();
        }
        while (assumed.size() > mark) {
            results.remove(assumed.remove(assumed.size() - 1));
        }
        List<Problem> first = problems.stream().limit(MAX_PROBLEMS).toList();
        results.put(key, first);
        return first;
    }

    private boolean acceptsAsItIs(JsonNode read, List<JsonNode> written) {
        return read.booleanValue() || written.stream().anyMatch(schema -> relations.areEqual(read, schema));
    }

    /**
     * Compares the reader with each branch of the writer's next {@code anyOf} or {@code oneOf} separately. Branch lists
     * in {@code decided} were split before.
     */
    private void split(JsonNode read, Case written, Set<Integer> decided, Set<Problem> problems) {
        for (JsonNode schema : written.schemas()) {
            for (String keyword : List.of("anyOf", "oneOf")) {
                JsonNode branches = schema.get(keyword);
                if (branches == null || decided.contains(relations.id(branches))) {
                    continue;
                }
                Set<Integer> nowDecided = new HashSet<>(decided);
                nowDecided.add(relations.id(branches));
                for (int i = 0; i < branches.size(); i++) {
                    List<JsonNode> excluded = new ArrayList<>(written.excluded());
                    for (int other = 0; keyword.equals("oneOf") && other < branches.size(); other++) {
                        if (other != i) {
                            excluded.add(branches.get(other));
                        }
                    }
                    Case branch = new Case(written.kind(), with(written.schemas(), branches.get(i)), excluded);
                    comparison.spend((long) branch.schemas().size() + excluded.size());
                    if (JsonKind.allowedBy(branch.schemas()).contains(written.kind())) {
                        split(read, branch, nowDecided, problems);
                    }
                }
                return;
            }
        }
        problems.addAll(check(read, written));
    }

    private List<JsonNode> with(List<JsonNode> written, JsonNode another) {
        return writer.flatten(
                Stream.concat(written.stream(), Stream.of(another)).toList());
    }

    private List<Problem> check(JsonNode read, Case written) {
        List<JsonNode> all = reader.flatten(List.of(read));
        comparison.spend((long) all.size() + written.schemas().size());
        List<JsonNode> values = relations.values(written.schemas(), written.kind());
        if (acceptsAsItIs(read, written.schemas()) || (values != null && values.isEmpty())) {
            return List.of();
        }
        if (!JsonKind.allowedBy(all).contains(written.kind())) {
            return problem("the reader rejects the writer's type " + written.kind().type);
        }
        if (values != null) {
            return values.stream()
                    .filter(value -> !relations.readerAccepts(read, value))
                    .map(value -> new Problem(
                            "", "the reader rejects the writer's value " + JsonText.shortened(value.toString())))
                    .toList();
        }
        List<Problem> problems = new ArrayList<>();
        for (JsonNode schema : all) {
            if (!acceptsAsItIs(schema, written.schemas())) {
                keywords(schema, written, problems);
            }
        }
        return problems;
    }

    private void keywords(JsonNode read, Case written, List<Problem> problems) {
        for (String keyword : JsonLimits.violated(read, written.schemas(), written.kind())) {
            problems.addAll(problem("the writer allows values that violate the reader's " + keyword + " "
                    + JsonText.shortened(read.get(keyword).toString())));
        }
        unless(!read.has("enum"), "enum or const", problems);
        for (String keyword : List.of("anyOf", "oneOf")) {
            if (read.has(keyword) && !hasEqual(read, written, keyword)) {
                problems.addAll(branches(keyword, read.get(keyword), written));
            }
        }
        unless(
                !read.has("not") || hasEqual(read, written, "not") || isDisjoint(read.get("not"), written),
                "not",
                problems);
        if (read.has("if")) {
            conditional(read, written, problems);
        }
        if (written.kind() == JsonKind.OBJECT) {
            declaredProperties(read, written.schemas(), problems);
            otherProperties(read, written.schemas(), problems);
            dependencies(read, written, problems);
        } else if (written.kind() == JsonKind.ARRAY) {
            items(read, written, problems);
        }
    }

    private List<Problem> branches(String keyword, JsonNode branches, Case written) {
        List<Problem> closest = List.of();
        for (int i = 0; i < branches.size(); i++) {
            List<Problem> problems = check(branches.get(i), written);
            if (problems.isEmpty()) {
                return keyword.equals("oneOf") ? overlaps(branches, i, written) : problems;
            }
            if ((closest.isEmpty() || problems.size() < closest.size()) && !isDisjoint(branches.get(i), written)) {
                closest = problems;
            }
        }
        return closest.isEmpty()
                ? problem("no branch of the reader's " + keyword + " accepts the writer's " + written.kind().type)
                : closest;
    }

    private List<Problem> overlaps(JsonNode branches, int accepting, Case written) {
        for (int i = 0; i < branches.size(); i++) {
            if (i != accepting && !isDisjoint(branches.get(i), written)) {
                return problem("a value of the writer can match the branches " + accepting + " and " + i
                        + " of the reader's oneOf; use anyOf, or a required property with a const");
            }
        }
        return List.of();
    }

    private boolean isDisjoint(JsonNode read, Case written) {
        return written.excluded().stream().anyMatch(excluded -> relations.areEqual(read, excluded))
                || relations.areDisjoint(read, written.schemas(), written.kind());
    }

    private void conditional(JsonNode read, Case written, List<Problem> problems) {
        JsonNode condition = read.get("if");
        JsonNode twin = written.schemas().stream()
                .filter(schema -> relations.areEqual(condition, schema.path("if")))
                .findFirst()
                .orElse(BooleanNode.TRUE);
        for (String keyword : List.of("then", "else")) {
            // "else" can be skipped if the writer's values always satisfy "if". A lenient comparison cannot prove that.
            boolean neverApplies = keyword.equals("then")
                    ? isDisjoint(condition, written)
                    : !lenient && check(condition, written).isEmpty();
            if (read.has(keyword) && !neverApplies) {
                problems.addAll(check(
                        read.get(keyword),
                        new Case(
                                written.kind(),
                                with(written.schemas(), JsonRules.orTrue(twin, keyword)),
                                written.excluded())));
            }
        }
    }

    private void declaredProperties(JsonNode read, List<JsonNode> written, List<Problem> problems) {
        Set<String> required = JsonRules.required(written);
        JsonRules.required(List.of(read)).stream()
                .filter(name -> !required.contains(name))
                .forEach(name ->
                        problems.add(new Problem(name, "the reader requires the property, and the writer does not")));
        Set<String> ofWriter = JsonRules.declared(written);
        Set<String> names = JsonRules.declared(List.of(read));
        names.addAll(ofWriter);
        for (String name : names) {
            boolean isAdded = !ofWriter.contains(name);
            boolean isRemoved = !read.path("properties").has(name);
            if (lenient && (isAdded || isRemoved)) {
                continue;
            }
            List<JsonNode> values = relations.ofProperty(written, name);
            for (JsonNode schema : relations.ofProperty(List.of(read), name)) {
                List<Problem> found = check(schema, values);
                if (!found.isEmpty() && isAdded && values.stream().allMatch(JsonNode::booleanValue)) {
                    found = problem(
                            "the reader restricts the property, and the writer allows any value for it, because its additionalProperties is not false");
                } else if (!found.isEmpty() && isRemoved && schema.isBoolean()) {
                    found = problem("the reader lacks the property, and its additionalProperties is false");
                }
                found.forEach(problem -> problems.add(problem.in(name)));
            }
        }
    }

    /**
     * Compares the properties that neither schema declares by name. For each of the reader's rules about them, one of
     * the writer's schemas must be at least as strict.
     */
    private void otherProperties(JsonNode read, List<JsonNode> written, List<Problem> problems) {
        JsonNode patterns = read.path("patternProperties");
        for (Map.Entry<String, JsonNode> pattern : patterns.properties()) {
            unless(
                    written.stream().anyMatch(schema -> {
                        JsonNode twin = schema.path("patternProperties").get(pattern.getKey());
                        return twin == null
                                ? acceptsOthers(pattern.getValue(), schema, MissingNode.getInstance())
                                : accepts(pattern.getValue(), twin);
                    }),
                    "patternProperties " + JsonText.shortened(pattern.getKey()),
                    problems);
        }
        JsonNode additional = JsonRules.orTrue(read, "additionalProperties");
        unless(
                lenient || written.stream().anyMatch(schema -> acceptsOthers(additional, schema, patterns)),
                "additionalProperties",
                problems);
        unless(
                lenient || JsonRules.orTrue(read, "unevaluatedProperties").booleanValue(),
                "unevaluatedProperties",
                problems);
        JsonNode names = JsonRules.orTrue(read, "propertyNames");
        unless(written.stream().anyMatch(schema -> acceptsNames(names, schema)), "propertyNames", problems);
    }

    private boolean acceptsOthers(JsonNode read, JsonNode written, JsonNode exceptPatterns) {
        return accepts(read, JsonRules.orTrue(written, "additionalProperties"))
                && written.path("patternProperties")
                        .propertyStream()
                        .allMatch(pattern -> exceptPatterns.has(pattern.getKey()) || accepts(read, pattern.getValue()));
    }

    private boolean acceptsNames(JsonNode read, JsonNode written) {
        return check(
                        read,
                        new Case(
                                JsonKind.STRING,
                                writer.flatten(List.of(JsonRules.orTrue(written, "propertyNames"))),
                                List.of()))
                .isEmpty();
    }

    private void dependencies(JsonNode read, Case written, List<Problem> problems) {
        for (Map.Entry<String, JsonNode> dependency :
                read.path("dependentRequired").properties()) {
            Set<String> present = JsonRules.required(written.schemas());
            written.schemas().forEach(schema -> schema.path("dependentRequired")
                    .path(dependency.getKey())
                    .forEach(name -> present.add(name.textValue())));
            unless(
                    isAbsent(dependency.getKey(), written)
                            || dependency.getValue().valueStream().allMatch(name -> present.contains(name.textValue())),
                    "dependency of '" + dependency.getKey() + "'",
                    problems);
        }
        for (Map.Entry<String, JsonNode> dependency :
                read.path("dependentSchemas").properties()) {
            List<JsonNode> all = written.schemas();
            for (JsonNode schema : written.schemas()) {
                all = with(all, JsonRules.orTrue(schema.path("dependentSchemas"), dependency.getKey()));
            }
            if (!isAbsent(dependency.getKey(), written)) {
                problems.addAll(check(dependency.getValue(), new Case(written.kind(), all, written.excluded())));
            }
        }
    }

    private boolean isAbsent(String property, Case written) {
        return relations.ofProperty(written.schemas(), property).contains(BooleanNode.FALSE);
    }

    private void items(JsonNode read, Case written, List<Problem> problems) {
        int positions = Stream.concat(Stream.of(read), written.schemas().stream())
                .mapToInt(schema -> schema.path("prefixItems").size())
                .max()
                .orElse(0);
        int maxItems = written.schemas().stream()
                .mapToInt(schema -> schema.path("maxItems").asInt(Integer.MAX_VALUE))
                .min()
                .orElse(Integer.MAX_VALUE);
        for (int i = 0; i <= positions && i < maxItems; i++) {
            int index = i;
            List<JsonNode> values = written.schemas().stream()
                    .map(schema -> JsonRules.ofItem(schema, index))
                    .toList();
            check(JsonRules.ofItem(read, i), values)
                    .forEach(problem -> problems.add(problem.in(index < positions ? "[" + index + "]" : "[]")));
        }
        unless(
                !read.has("contains") || hasEqual(read, written, "contains", "minContains", "maxContains"),
                "contains",
                problems);
        unless(JsonRules.orTrue(read, "unevaluatedItems").booleanValue(), "unevaluatedItems", problems);
    }

    private boolean accepts(JsonNode read, JsonNode written) {
        return check(read, List.of(written)).isEmpty();
    }

    /** Whether one schema of the writer has these keywords exactly as the reader has them. */
    private boolean hasEqual(JsonNode read, Case written, String... keywords) {
        return written.schemas().stream().anyMatch(schema -> Stream.of(keywords)
                .allMatch(keyword -> relations.areEqual(read.path(keyword), schema.path(keyword))));
    }

    private static void unless(boolean isProved, String keyword, List<Problem> problems) {
        if (!isProved) {
            problems.addAll(problem("the writer may allow values that violate the reader's " + keyword));
        }
    }

    private static List<Problem> problem(String text) {
        return List.of(new Problem("", text));
    }
}
