// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The key of a record in {@code _schemas}.
 *
 * @param subject empty for the whole registry
 * @param version 0 unless the type is SCHEMA
 */
record RecordKey(Type type, String subject, int version) {

    /**
     * The key of the record that stores the highest schema ids. Its type is NOOP, because other registries skip such
     * records but would fail at an unknown type.
     */
    static final RecordKey HIGHEST_IDS = new RecordKey(Type.NOOP, "", 0);

    enum Type {
        SCHEMA,
        CONFIG,
        MODE,
        DELETE_SUBJECT,
        CLEAR_SUBJECT,
        NOOP
    }

    static RecordKey of(SubjectVersion version) {
        return new RecordKey(Type.SCHEMA, version.subject(), version.version());
    }

    static RecordKey config(String subject) {
        return new RecordKey(Type.CONFIG, subject, 0);
    }

    static RecordKey mode(String subject) {
        return new RecordKey(Type.MODE, subject, 0);
    }

    static RecordKey deletion(String subject) {
        return new RecordKey(Type.DELETE_SUBJECT, subject, 0);
    }

    /** Reads a key in any field order; empty for a type that this registry does not use. */
    static Optional<RecordKey> parse(String text) {
        JsonNode json = RegistryJson.parse(text);
        String name = RegistryJson.string(json, "keytype");
        String subject = SubjectName.in(SubjectName.DEFAULT_CONTEXT, RegistryJson.string(json, "subject"));
        return Arrays.stream(Type.values())
                .filter(type -> type.name().equals(name))
                .findFirst()
                .map(type -> new RecordKey(type, subject, RegistryJson.integer(json, "version")));
    }

    /** Returns the key as JSON, byte for byte as Confluent's registry writes it. */
    String text() {
        ObjectNode json = RegistryJson.object().put("keytype", type.name());
        if (!subject.isEmpty()) {
            json.put("subject", subject);
        }
        if (type == Type.SCHEMA) {
            json.put("version", version);
        }
        return RegistryJson.text(json.put("magic", type == Type.SCHEMA ? 1 : 0));
    }

    RegistryRecord with(JsonNode value) {
        return new RegistryRecord(text(), RegistryJson.text(value));
    }

    /**
     * Returns tombstones for this key and for each of its other JSON spellings in the topic, because compaction
     * compares keys as bytes.
     */
    List<RegistryRecord> tombstones(RegistryState state) {
        return Stream.concat(state.otherSpellings(this).stream().sorted(), Stream.of(text()))
                .map(key -> new RegistryRecord(key, null))
                .toList();
    }
}
