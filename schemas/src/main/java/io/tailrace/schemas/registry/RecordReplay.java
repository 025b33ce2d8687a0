// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** Applies records of {@code _schemas} to the state. Schemas are not parsed: old registries accepted some that are invalid today. */
public final class RecordReplay {

    private static final String HIGHEST_IDS = "highestIds";
    private static final String COUNTS_MAP_ENTRIES = "countsMapEntries";
    private static final int MD5_BYTES = 16;

    private RecordReplay() {}

    /** @throws RegistryException if the record is malformed; later records can still be applied */
    public static void apply(RegistryState state, RegistryRecord record, long timeMs) {
        RecordKey.parse(record.key()).ifPresent(key -> {
            String value = record.value();
            if (value == null) {
                remove(state, key);
            } else {
                set(state, key, RegistryJson.parse(value), timeMs);
            }
            if (!key.text().equals(record.key())) {
                state.setSpelling(key, record.key(), value != null);
            }
        });
    }

    private static void remove(RegistryState state, RecordKey key) {
        if (key.type() == RecordKey.Type.SCHEMA) {
            state.version(key.subject(), key.version()).ifPresent(state::remove);
        } else {
            state.setValue(key, null);
        }
        if (key.type() == RecordKey.Type.CONFIG) {
            state.setAlias(key.subject(), "");
        }
    }

    private static void set(RegistryState state, RecordKey key, ObjectNode value, long timeMs) {
        switch (key.type()) {
            case SCHEMA -> setSchema(state, key, value, timeMs);
            case CONFIG -> {
                state.setValue(key, RegistryJson.text(value));
                state.setAlias(key.subject(), value.path(SubjectSettings.ALIAS).asText(""));
            }
            case MODE -> state.setValue(key, RegistryJson.text(value));
            case DELETE_SUBJECT -> {
                state.softDelete(key.subject(), RegistryJson.integer(value, "version"));
                state.setValue(key, "");
            }
            case CLEAR_SUBJECT -> state.removeSoftDeleted(key.subject());
            case NOOP ->
                value.path(HIGHEST_IDS)
                        .properties()
                        .forEach(it ->
                                state.raiseHighestId(it.getKey(), it.getValue().asInt()));
        }
    }

    private static void setSchema(RegistryState state, RecordKey key, ObjectNode value, long timeMs) {
        String context = SubjectName.contextOf(key.subject()).intern();
        int id = RegistryJson.integer(value, "id");
        // Reserve the id before parsing the rest, which may fail: records may already use this id.
        state.raiseHighestId(context, id);
        SchemaContent content = SchemaContent.of(value);
        UUID implied = SchemaGuids.implied(content);
        List<UUID> guids = List.of(storedGuid(value).orElse(implied), implied, SchemaGuids.confluent(content, value));
        StoredSchema schema = new StoredSchema(
                context, id, guids, content, value.path(COUNTS_MAP_ENTRIES).asBoolean());
        state.put(key.subject(), key.version(), schema, value.path("deleted").asBoolean(), timeMs);
    }

    /**
     * Returns the GUID from the record's {@code md5} field, if it has one. That GUID must be kept, because headers of
     * existing records refer to it.
     */
    private static Optional<UUID> storedGuid(JsonNode value) {
        try {
            return Optional.of(Base64.getDecoder().decode(RegistryJson.string(value, "md5")))
                    .filter(md5 -> md5.length == MD5_BYTES)
                    .map(SchemaGuids::of);
        } catch (IllegalArgumentException notBase64) {
            return Optional.empty();
        }
    }

    /** Returns the record that stores a version. */
    static RegistryRecord recordOf(SubjectVersion version) {
        StoredSchema schema = version.schema();
        ObjectNode value = RegistryJson.object()
                .put("subject", version.subject())
                .put("version", version.version())
                .put("id", schema.id());
        UUID guid = schema.guid();
        if (!guid.equals(SchemaGuids.implied(schema.content()))) {
            ByteBuffer md5 = ByteBuffer.allocate(MD5_BYTES)
                    .putLong(guid.getMostSignificantBits())
                    .putLong(guid.getLeastSignificantBits());
            value.put("md5", Base64.getEncoder().encodeToString(md5.array()));
        }
        if (schema.countsMapEntries()) {
            value.put(COUNTS_MAP_ENTRIES, true);
        }
        return RecordKey.of(version).with(schema.content().addTo(value).put("deleted", version.deleted()));
    }

    /**
     * Skips {@code count} schema ids in each context, and returns the record that stores the new highest ids. Returns
     * empty if the registry never had a schema.
     */
    public static Optional<RegistryRecord> skippingIds(RegistryState state, int count) {
        new TreeMap<>(state.highestIds())
                .forEach((context, id) ->
                        state.raiseHighestId(context, (int) Math.min((long) id + count, Integer.MAX_VALUE - count)));
        return state.highestIds().isEmpty() ? Optional.empty() : Optional.of(highestIds(state));
    }

    /**
     * Returns the record that stores the highest id of each context, so that ids are not reused after compaction has
     * removed their schemas.
     */
    static RegistryRecord highestIds(RegistryState state) {
        ObjectNode value = RegistryJson.object();
        ObjectNode ids = value.putObject(HIGHEST_IDS);
        new TreeMap<>(state.highestIds()).forEach(ids::put);
        return RecordKey.HIGHEST_IDS.with(value);
    }
}
