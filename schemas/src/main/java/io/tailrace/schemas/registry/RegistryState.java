// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The registry's state, built from the records of {@code _schemas}. One thread at a time changes it, through {@link RecordReplay}. Any thread
 * may read it.
 */
public final class RegistryState {

    /** The estimated heap overhead of a schema and of any other entry, without their texts. */
    private static final int SCHEMA_BYTES = 520;

    private static final int ENTRY_BYTES = 160;

    private record Id(String context, int id) {}

    /** The versions by subject. A subject is never empty, except briefly while its first version is added. */
    private final Map<String, SubjectVersions> subjects = new ConcurrentHashMap<>();

    private final Map<Id, StoredSchema> byId = new ConcurrentHashMap<>();
    private final Map<UUID, Queue<StoredSchema>> byGuid = new ConcurrentHashMap<>();

    /** The subject that each alias stands for. */
    private final Map<String, String> aliases = new ConcurrentHashMap<>();

    /** The highest schema id of each context. An entry never decreases and is never removed. */
    private final Map<String, Integer> highestIds = new ConcurrentHashMap<>();

    /** Values of the CONFIG, MODE and DELETE_SUBJECT records. */
    private final Map<RecordKey, String> values = new ConcurrentHashMap<>();

    /**
     * For each key, the other JSON spellings with which other registries have written it to the topic. Compaction
     * compares bytes, so each spelling needs its own tombstone.
     */
    private final Map<RecordKey, Set<String>> spellings = new ConcurrentHashMap<>();

    private final AtomicLong sizeBytes = new AtomicLong();
    private final AtomicInteger largestBytes = new AtomicInteger();

    /** Finds the schema with this id, even if it is soft-deleted. A subject without a context searches all contexts. */
    public Optional<StoredSchema> byId(String subject, int id) {
        Optional<StoredSchema> own = inContext(SubjectName.contextOf(subject), id);
        if (SubjectName.isQualified(subject)
                || (own.isPresent() && (highestIds.size() == 1 || isOf(subject, own.get())))) {
            return own;
        }
        // Several contexts may have a schema with this id. Prefer the one that is registered under the subject.
        List<StoredSchema> all = contexts().stream()
                .flatMap(context -> inContext(context, id).stream())
                .toList();
        return all.stream()
                .filter(schema -> isOf(subject, schema))
                .findFirst()
                .or(() -> own)
                .or(() -> all.stream().findFirst());
    }

    private boolean isOf(String subject, StoredSchema schema) {
        return versions(resolve(SubjectName.in(schema.context(), subject))).stream()
                .anyMatch(it -> it.schema() == schema);
    }

    Optional<StoredSchema> inContext(String context, int id) {
        return Optional.ofNullable(byId.get(new Id(context, id)));
    }

    /** Returns the schemas with this GUID, of all contexts. */
    public List<StoredSchema> byGuid(UUID guid) {
        Queue<StoredSchema> schemas = byGuid.get(guid);
        return schemas == null ? List.of() : List.copyOf(schemas);
    }

    /** Returns the subject that an alias stands for, or the name itself. An alias of an alias is not followed. */
    public String resolve(String subject) {
        return aliases.getOrDefault(subject, subject);
    }

    /** Returns these subjects and their aliases. */
    public Stream<String> withAliases(Set<String> subjects) {
        return Stream.concat(
                subjects.stream(),
                aliases.entrySet().stream()
                        .filter(it -> subjects.contains(it.getValue()))
                        .map(Map.Entry::getKey));
    }

    /** Returns all versions of a subject, oldest first, also soft-deleted ones. */
    public List<SubjectVersion> versions(String subject) {
        SubjectVersions versions = subjects.get(subject);
        return versions == null ? List.of() : versions.list();
    }

    /** Returns the versions that are not deleted, oldest first. */
    public List<SubjectVersion> liveVersions(String subject) {
        return versions(subject).stream().filter(it -> !it.deleted()).toList();
    }

    Optional<SubjectVersion> version(String subject, int version) {
        return Optional.ofNullable(subjects.get(subject)).map(versions -> versions.get(version));
    }

    /** Returns the versions of all subjects, in no order. */
    public Stream<SubjectVersion> allVersions() {
        return subjects.values().stream().flatMap(versions -> versions.list().stream());
    }

    /** Returns the versions that have this schema, in no order. Its cost does not grow with the other subjects. */
    public Stream<SubjectVersion> versionsWith(StoredSchema schema) {
        return schema.subjects().stream()
                .flatMap(subject -> versions(subject).stream())
                .filter(it -> it.schema() == schema);
    }

    Stream<StoredSchema> allSchemas() {
        return byId.values().stream();
    }

    /** Returns the contexts that have ever had a schema, in order. */
    List<String> contexts() {
        return highestIds.keySet().stream().sorted().toList();
    }

    Map<String, Integer> highestIds() {
        return Collections.unmodifiableMap(highestIds);
    }

    Optional<String> value(RecordKey key) {
        return Optional.ofNullable(values.get(key));
    }

    Set<String> otherSpellings(RecordKey key) {
        return spellings.getOrDefault(key, Set.of());
    }

    public boolean isEmpty() {
        return byId.isEmpty();
    }

    /** Returns the estimated heap size of the state. */
    public long sizeBytes() {
        return sizeBytes.get();
    }

    /** Returns the size of the largest schema that the state has held. */
    public int largestBytes() {
        return largestBytes.get();
    }

    /** Adds or replaces a version. */
    void put(String subject, int version, StoredSchema read, boolean deleted, long timeMs) {
        StoredSchema schema = inContext(read.context(), read.id())
                .filter(known -> known.content().equals(read.content()))
                .orElse(read);
        if (schema.subjects().isEmpty()) {
            index(schema);
        }
        schema.addUses(subject, 1);
        SubjectVersion replaced =
                subjects.computeIfAbsent(subject, SubjectVersions::new).put(version, schema, deleted, timeMs);
        sizeBytes.addAndGet(ENTRY_BYTES + subject.length());
        if (replaced != null) {
            release(replaced);
        }
    }

    void softDelete(String subject, int upToVersion) {
        SubjectVersions versions = subjects.get(subject);
        if (versions != null) {
            versions.softDelete(upToVersion);
        }
    }

    void remove(SubjectVersion version) {
        subjects.computeIfPresent(version.subject(), (any, versions) -> {
            versions.remove(version.version());
            return versions.isEmpty() ? null : versions;
        });
        release(version);
    }

    /** Removes the soft-deleted versions of a subject or a whole context. */
    void removeSoftDeleted(String scope) {
        Stream<String> names = SubjectName.plain(scope).isEmpty() ? subjects.keySet().stream() : Stream.of(scope);
        names.filter(name -> SubjectName.covers(scope, name))
                .map(subjects::get)
                .filter(Objects::nonNull)
                .flatMap(versions -> versions.softDeleted().stream())
                .toList()
                .forEach(this::remove);
    }

    private void index(StoredSchema schema) {
        raiseHighestId(schema.context(), schema.id());
        schema.guids().forEach(guid -> byGuid.computeIfAbsent(guid, any -> new ConcurrentLinkedQueue<>())
                .add(schema));
        byId.put(new Id(schema.context(), schema.id()), schema);
        sizeBytes.addAndGet(SCHEMA_BYTES + schema.content().sizeBytes());
        largestBytes.accumulateAndGet(schema.content().sizeBytes(), Math::max);
    }

    private void release(SubjectVersion version) {
        StoredSchema schema = version.schema();
        sizeBytes.addAndGet(-(ENTRY_BYTES + version.subject().length()));
        schema.addUses(version.subject(), -1);
        if (schema.subjects().isEmpty()) {
            byId.remove(new Id(schema.context(), schema.id()), schema);
            schema.guids()
                    .forEach(guid -> byGuid.computeIfPresent(guid, (any, known) -> {
                        known.remove(schema);
                        return known.isEmpty() ? null : known;
                    }));
            sizeBytes.addAndGet(-(SCHEMA_BYTES + schema.content().sizeBytes()));
        }
    }

    void raiseHighestId(String context, int id) {
        highestIds.merge(context, id, Math::max);
    }

    /** @param value null to remove it */
    void setValue(RecordKey key, @Nullable String value) {
        String old = value == null ? values.remove(key) : values.put(key, value);
        sizeBytes.addAndGet(entryBytes(key, value) - entryBytes(key, old));
    }

    /** @param alias empty to remove it */
    void setAlias(String subject, String alias) {
        if (alias.isEmpty() || SubjectName.plain(subject).isEmpty()) {
            aliases.remove(subject);
        } else {
            aliases.put(subject, SubjectName.in(SubjectName.contextOf(subject), alias));
        }
    }

    /** Records whether the topic has a record whose key is this other JSON spelling of {@code key}. */
    void setSpelling(RecordKey key, String spelling, boolean isPresent) {
        Set<String> all = new HashSet<>(otherSpellings(key));
        if (isPresent ? all.add(spelling) : all.remove(spelling)) {
            sizeBytes.addAndGet((isPresent ? 1 : -1) * entryBytes(key, spelling));
            spellings.compute(key, (any, old) -> all.isEmpty() ? null : Set.copyOf(all));
        }
    }

    private static long entryBytes(RecordKey key, @Nullable String text) {
        return text == null ? 0 : ENTRY_BYTES + key.subject().length() + text.length();
    }
}
