// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.schemas.SchemaReference;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Computes GUIDs: the MD5 of a schema's text, references, metadata and rules. GUIDs serve only for lookup; equality is
 * decided by comparing the content.
 */
final class SchemaGuids {

    private final MessageDigest md5;

    private SchemaGuids(SchemaContent content) {
        try {
            md5 = MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this Java has no MD5, which the GUIDs of schemas need", missing);
        }
        add(content.text());
        for (SchemaReference reference : content.references()) {
            add(reference.name());
            add(reference.subject());
            md5.update(ByteBuffer.allocate(Integer.BYTES)
                    .putInt(reference.version())
                    .array());
        }
    }

    /**
     * Computes the GUID of a schema whose record in {@code _schemas} has no {@code md5} field. Metadata and rules are
     * hashed as JSON text. All releases must compute the same value.
     */
    static UUID implied(SchemaContent content) {
        SchemaGuids hash = new SchemaGuids(content);
        hash.add(content.metadata());
        hash.add(content.ruleSet());
        return of(hash.md5.digest());
    }

    /**
     * Returns the GUID that Confluent's registry computes. It hashes the keys and values of metadata and rules.
     *
     * @param json the original record or request. It is needed because an empty metadata or rules object changes the
     *     hash, and {@code content} omits such objects
     */
    static UUID confluent(SchemaContent content, JsonNode json) {
        SchemaGuids hash = new SchemaGuids(content);
        if (json.path(DataContract.METADATA) instanceof ObjectNode metadata) {
            hash.md5.update((byte) 1);
            List.of("tags", "properties", "sensitive").forEach(field -> hash.addSorted(metadata.path(field)));
        }
        if (json.path(DataContract.RULE_SET) instanceof ObjectNode rules) {
            hash.md5.update((byte) 1);
            DataContract.RULE_LISTS.forEach(list -> rules.path(list).forEach(hash::addRule));
        }
        return of(hash.md5.digest());
    }

    static UUID of(byte[] md5) {
        ByteBuffer bytes = ByteBuffer.wrap(md5);
        return new UUID(bytes.getLong(), bytes.getLong());
    }

    private void addRule(JsonNode rule) {
        add(rule.path("name").asText(""));
        add(rule.path("doc").asText(""));
        add(rule.path("kind").asText("TRANSFORM"));
        add(rule.path("mode").asText("WRITEREAD"));
        List.of("type", "tags", "params", "expr", "onSuccess", "onFailure")
                .forEach(field -> addSorted(rule.path(field)));
        if (rule.path("disabled").asBoolean()) {
            md5.update((byte) 1);
        }
    }

    /** Feeds a string, a set or a map into the hash, in sorted order. */
    private void addSorted(JsonNode value) {
        if (value.isObject()) {
            value.propertyStream().sorted(Map.Entry.comparingByKey()).forEach(entry -> {
                add(entry.getKey());
                addSorted(entry.getValue());
            });
        } else if (value.isArray()) {
            value.valueStream().map(JsonNode::asText).sorted().distinct().forEach(this::add);
        } else {
            add(value.asText(""));
        }
    }

    private void add(String text) {
        md5.update(text.getBytes(UTF_8));
    }
}
