// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A JSON Schema and its references. Resolves {@code $ref} among them, and never fetches anything. */
final class JsonDocuments {

    private static final URI NO_BASE = URI.create("schema:/");
    private static final Set<String> VALUES = Set.of("enum", "const", "default", "examples");
    private static final Set<String> NAMED_SCHEMAS =
            Set.of("properties", "patternProperties", "definitions", "$defs", "dependentSchemas", "dependencies");

    /**
     * The context in which a subschema's {@code $ref} values are resolved.
     *
     * @param resource the nearest enclosing schema with an id, or the document
     * @param draft 4, 6, 7, 2019 or 2020
     */
    record Scope(URI base, JsonNode resource, int draft) {}

    private final ParseBudget budget;
    private final JsonNode root;
    private final Map<String, JsonNode> byName = new HashMap<>();
    private final Map<URI, JsonNode> byUri = new HashMap<>();
    private final IdentityHashMap<JsonNode, Scope> scopes = new IdentityHashMap<>();
    private final IdentityHashMap<JsonNode, Map<String, JsonNode>> anchors = new IdentityHashMap<>();

    JsonDocuments(String rootText, Map<String, String> references, ParseBudget budget) {
        budget.spend(ParseBudget.ofJson(rootText)
                + references.values().stream().mapToLong(ParseBudget::ofJson).sum());
        this.budget = budget;
        this.root = JsonText.readSchema(rootText);
        add(root, NO_BASE);
        references.forEach((name, text) -> {
            try {
                JsonNode document = JsonText.readSchema(text);
                byName.put(withoutFragment(name), document);
                add(document, resolve(NO_BASE, name));
            } catch (SchemaTooLargeException e) {
                throw e;
            } catch (InvalidSchemaException e) {
                throw new InvalidSchemaException("reference '" + name + "': " + e.getMessage(), e);
            }
        });
    }

    JsonNode root() {
        return root;
    }

    Scope scope(JsonNode schema) {
        return scopes.getOrDefault(schema, new Scope(NO_BASE, root, 7));
    }

    private void add(JsonNode document, URI uri) {
        String dialect = document.path("$schema").asText();
        int draft = Stream.of(4, 6, 2019, 2020)
                .filter(number -> dialect.contains(number < 10 ? "draft-0" + number : "draft/" + number))
                .findFirst()
                .orElse(7);
        byUri.putIfAbsent(uri, document);
        index(document, new Scope(uri, document, draft), false);
    }

    private void index(JsonNode node, Scope outer, boolean holdsNames) {
        if (!node.isObject()) {
            node.forEach(item -> index(item, outer, false));
            return;
        }
        Scope scope = holdsNames ? outer : enter(node, outer);
        if (!node.isEmpty()) {
            scopes.put(node, scope);
        }
        for (Map.Entry<String, JsonNode> member : node.properties()) {
            if (holdsNames || !VALUES.contains(member.getKey())) {
                index(member.getValue(), scope, !holdsNames && NAMED_SCHEMAS.contains(member.getKey()));
            }
        }
    }

    /** Registers the id and anchors of a schema. */
    private Scope enter(JsonNode schema, Scope outer) {
        String id = schema.path(outer.draft() == 4 ? "id" : "$id").asText("");
        Scope scope = outer;
        if (!withoutFragment(id).isEmpty()) {
            budget.spend(4L * outer.base().toString().length());
            scope = new Scope(resolve(outer.base(), id), schema, outer.draft());
            byUri.putIfAbsent(scope.base(), schema);
        }
        for (String anchor : List.of(
                fragment(id),
                schema.path("$anchor").asText(""),
                schema.path("$dynamicAnchor").asText(""))) {
            if (!anchor.isEmpty()) {
                anchors.computeIfAbsent(scope.resource(), unused -> new HashMap<>())
                        .putIfAbsent(anchor, schema);
            }
        }
        return scope;
    }

    /** Resolves a {@code $ref} that occurs in {@code from}. Returns null if its target does not exist. */
    @Nullable
    JsonNode target(JsonNode from, String ref) {
        Scope scope = scope(from);
        String name = withoutFragment(ref);
        JsonNode resource = name.isEmpty() ? scope.resource() : resource(scope, name);
        if (resource == null) {
            // A schema whose values are themselves schemas refers to a meta-schema at json-schema.org. That reference
            // accepts any value here.
            return name.matches("https?://json-schema\\.org/draft.*") ? BooleanNode.TRUE : null;
        }
        JsonNode found = within(resource, fragment(ref));
        // Fall back to the document's root: schema generators give each definition an $id, but still write references
        // relative to the root.
        return found == null && name.isEmpty() ? within(root, fragment(ref)) : found;
    }

    private @Nullable JsonNode resource(Scope scope, String name) {
        return Stream.of(byUri.get(resolve(scope.base(), name)), byName.get(name), byUri.get(resolve(NO_BASE, name)))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private @Nullable JsonNode within(JsonNode resource, String fragment) {
        if (!fragment.isEmpty() && !fragment.startsWith("/")) {
            return anchors.getOrDefault(resource, Map.of()).get(fragment);
        }
        JsonNode found = resource.at(fragment);
        if (found.isMissingNode() && fragment.matches("([^%]++|%\\p{XDigit}{2})*+")) {
            found = resource.at(URLDecoder.decode(fragment.replace("+", "%2B"), UTF_8));
        }
        return found.isMissingNode() ? null : found;
    }

    private static URI resolve(URI base, String reference) {
        String name = withoutFragment(reference);
        try {
            return base.resolve(new URI(name));
        } catch (URISyntaxException e) {
            return NO_BASE.resolve(URLEncoder.encode(name, UTF_8));
        }
    }

    private static String withoutFragment(String uri) {
        return uri.contains("#") ? uri.substring(0, uri.indexOf('#')) : uri;
    }

    private static String fragment(String uri) {
        return uri.contains("#") ? uri.substring(uri.indexOf('#') + 1) : "";
    }
}
