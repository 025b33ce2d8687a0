// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.schemas.SchemaReference;
import io.tailrace.schemas.SchemaType;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;

/**
 * All that makes two schemas equal.
 *
 * @param metadata canonical JSON; empty for none
 * @param ruleSet likewise; the registry stores rules, and clients run them
 */
record SchemaContent(SchemaType type, String text, List<SchemaReference> references, String metadata, String ruleSet) {

    /** Reads the fields that requests and records share. */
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

    private static String canonical(JsonNode json) {
        JsonNode canonical = RegistryJson.canonical(json);
        return canonical.isObject() && !canonical.isEmpty() ? RegistryJson.text(canonical) : "";
    }

    /** Adds the fields that responses and records share. Avro has no {@code schemaType}: old clients expect none. */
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

    /** The MD5 of text, references, metadata and rules. It names a schema; equality is checked on the content. */
    UUID guid() {
        MessageDigest md5 = md5();
        md5.update(text.getBytes(UTF_8));
        for (SchemaReference reference : references) {
            md5.update(reference.name().getBytes(UTF_8));
            md5.update(reference.subject().getBytes(UTF_8));
            md5.update(ByteBuffer.allocate(Integer.BYTES)
                    .putInt(reference.version())
                    .array());
        }
        md5.update(metadata.getBytes(UTF_8));
        md5.update(ruleSet.getBytes(UTF_8));
        return guid(md5.digest());
    }

    static UUID guid(byte[] md5) {
        ByteBuffer bytes = ByteBuffer.wrap(md5);
        return new UUID(bytes.getLong(), bytes.getLong());
    }

    private static MessageDigest md5() {
        try {
            return MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this Java has no MD5, which the GUIDs of schemas need", missing);
        }
    }

    /** About the heap that it takes. */
    int sizeBytes() {
        int texts = text.length() + metadata.length() + ruleSet.length();
        return texts
                + references.stream()
                        .mapToInt(it -> 120 + it.name().length() + it.subject().length())
                        .sum();
    }
}
