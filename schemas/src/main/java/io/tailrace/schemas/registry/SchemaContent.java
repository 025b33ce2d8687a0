// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.schemas.SchemaReference;
import io.tailrace.schemas.SchemaType;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The parts of a schema that determine its identity.
 *
 * @param metadata canonical JSON; empty for none
 * @param ruleSet canonical JSON; empty for none. The registry only stores rules, and clients run them
 */
record SchemaContent(SchemaType type, String text, List<SchemaReference> references, String metadata, String ruleSet) {

    private static final Pattern NUMBERED = Pattern.compile("\\b(\\w++) = (\\d++)");

    /** Reads a schema's content from the JSON of a request or of a record in {@code _schemas}. */
    static SchemaContent of(JsonNode json) {
        if (!json.path("schema").isTextual()) {
            throw RegistryError.INVALID_SCHEMA.because("The field 'schema' must have the schema as a string");
        }
        List<SchemaReference> references = new ArrayList<>();
        for (JsonNode reference : json.path("references")) {
            String name = RegistryJson.string(reference, "name");
            String subject = RegistryJson.string(reference, "subject");
            if (name.isEmpty() || subject.isEmpty()) {
                throw RegistryError.INVALID_SCHEMA.because("Each reference needs a name, a subject and a version");
            }
            references.add(new SchemaReference(name, subject, RegistryJson.integer(reference, "version")));
        }
        return new SchemaContent(
                type(RegistryJson.string(json, "schemaType")),
                json.path("schema").asText(),
                List.copyOf(references),
                canonical(json.path("metadata")),
                canonical(json.path("ruleSet")));
    }

    private static SchemaType type(String name) {
        try {
            return name.isEmpty() ? SchemaType.AVRO : SchemaType.valueOf(name.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException unknown) {
            throw RegistryError.INVALID_SCHEMA.because(
                    "The schemaType '" + name + "' is unknown; use AVRO, JSON or PROTOBUF");
        }
    }

    static String canonical(JsonNode json) {
        JsonNode canonical = RegistryJson.canonical(json);
        return canonical.isObject() && !canonical.isEmpty() ? RegistryJson.text(canonical) : "";
    }

    /**
     * Adds this content to the JSON of a response or record. It omits {@code schemaType} for Avro, as old clients
     * expect.
     */
    ObjectNode addTo(ObjectNode json) {
        if (type != SchemaType.AVRO) {
            json.put("schemaType", type.name());
        }
        if (!references.isEmpty()) {
            ArrayNode all = json.putArray("references");
            references.forEach(it -> all.addObject()
                    .put("name", it.name())
                    .put("subject", it.subject())
                    .put("version", it.version()));
        }
        if (!metadata.isEmpty()) {
            json.set("metadata", RegistryJson.parse(metadata));
        }
        if (!ruleSet.isEmpty()) {
            json.set("ruleSet", RegistryJson.parse(ruleSet));
        }
        return json.put("schema", text);
    }

    SchemaContent with(String otherText, List<SchemaReference> otherReferences) {
        return new SchemaContent(type, otherText, List.copyOf(otherReferences), metadata, ruleSet);
    }

    SchemaContent withContract(String otherMetadata, String otherRuleSet) {
        return new SchemaContent(type, text, references, otherMetadata, otherRuleSet);
    }

    /**
     * Returns a hash of the field names and numbers in a Protobuf text. It does not depend on formatting, and needs no
     * parser.
     */
    int fingerprint() {
        return NUMBERED.matcher(text)
                .results()
                .filter(found ->
                        !found.group(1).equals("key") && !found.group(1).equals("value"))
                .mapToInt(found -> (found.group(1) + "=" + found.group(2)).hashCode())
                .map(hash -> hash * (hash >>> 7 | 1))
                .sum();
    }

    /** Returns the estimated heap size of this content. */
    int sizeBytes() {
        int texts = text.length() + metadata.length() + ruleSet.length();
        return texts
                + references.stream()
                        .mapToInt(it -> 120 + it.name().length() + it.subject().length())
                        .sum();
    }
}
