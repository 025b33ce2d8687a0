// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The metadata and rules of a schema. The registry stores and inherits them, and clients run the rules. */
final class DataContract {

    static final String METADATA = "metadata";
    static final String RULE_SET = "ruleSet";
    static final List<String> RULE_LISTS = List.of("migrationRules", "domainRules", "encodingRules");

    /** The settings that add to the metadata and rules of each new version. */
    static final List<String> SETTINGS =
            List.of("defaultMetadata", "overrideMetadata", "defaultRuleSet", "overrideRuleSet");

    private static final String PROPERTIES = "properties";

    /**
     * The metadata property that holds a schema's version number. With it, a client can register an unchanged schema as
     * a new version.
     */
    private static final String VERSION = "confluent:version";

    private static final String RESERVED = "confluent:reserved";

    private DataContract() {}

    /**
     * Merges the subject's settings into a schema's metadata and rules. The schema's own values win over the defaults,
     * and the overrides win over both.
     */
    static SchemaContent withSettings(SchemaContent content, JsonNode config) {
        return content.withContract(
                merged(config.path("defaultMetadata"), content.metadata(), config.path("overrideMetadata")),
                merged(config.path("defaultRuleSet"), content.ruleSet(), config.path("overrideRuleSet")));
    }

    private static String merged(JsonNode defaults, String own, JsonNode overrides) {
        ObjectNode result = RegistryJson.object();
        for (JsonNode layer : List.of(defaults, parse(own), overrides)) {
            layer.properties()
                    .forEach(
                            field -> result.set(field.getKey(), merged(result.path(field.getKey()), field.getValue())));
        }
        return SchemaContent.canonical(result);
    }

    /** Merges two values, of which {@code upper} wins. Maps merge by key, rules by name, and sets by value. */
    private static JsonNode merged(JsonNode lower, JsonNode upper) {
        if (lower instanceof ObjectNode below && upper instanceof ObjectNode above) {
            return below.deepCopy().setAll(above);
        }
        if (!lower.isArray() || !upper.isArray()) {
            return upper.isNull() && !lower.isMissingNode() ? lower : upper;
        }
        Function<JsonNode, JsonNode> key = item -> item.isObject() ? item.path("name") : item;
        Set<JsonNode> replaced = upper.valueStream().map(key).collect(Collectors.toSet());
        Stream<JsonNode> items = Stream.concat(
                lower.valueStream().filter(item -> !replaced.contains(key.apply(item))), upper.valueStream());
        // The sort orders sets of strings. Rules keep their order, because asText() is empty for all objects.
        return RegistryJson.array()
                .addAll(items.sorted(Comparator.comparing(JsonNode::asText)).toList());
    }

    /** Returns the value of a property of the metadata; empty if there is none. */
    static String property(SchemaContent content, String name) {
        return parse(content.metadata()).path(PROPERTIES).path(name).asText("");
    }

    static boolean hasVersion(SchemaContent content) {
        return !property(content, VERSION).isEmpty();
    }

    static SchemaContent withVersion(SchemaContent content, int version) {
        ObjectNode metadata = parse(content.metadata());
        (metadata.get(PROPERTIES) instanceof ObjectNode properties ? properties : metadata.putObject(PROPERTIES))
                .put(VERSION, Integer.toString(version));
        return content.withContract(SchemaContent.canonical(metadata), content.ruleSet());
    }

    /**
     * Returns true if a stored version has the same metadata as the request. The property {@code confluent:version} may
     * be missing on either side.
     */
    static boolean hasMetadata(SubjectVersion version, SchemaContent offered) {
        SchemaContent stored = version.schema().content();
        return stored.metadata().equals(offered.metadata())
                || numbered(stored, version).equals(numbered(offered, version));
    }

    private static String numbered(SchemaContent content, SubjectVersion version) {
        return (hasVersion(content) ? content : withVersion(content, version.version())).metadata();
    }

    /** Returns the field names that the metadata reserves, and that the schema therefore must not use. */
    static Set<String> reservedFields(SchemaContent content) {
        return Arrays.stream(property(content, RESERVED).split(",", -1))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static ObjectNode parse(String canonical) {
        return canonical.isEmpty() ? RegistryJson.object() : RegistryJson.parse(canonical);
    }
}
