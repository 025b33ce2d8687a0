// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The registry's state, built from the records of {@code _schemas}. One thread at a time changes it, through {@link RecordReplay}. Any thread
 * may read it without a lock.
 */
public final class RegistryState {

    /** Estimates of the heap that an entry takes beside its texts. */
    private static final int SCHEMA_BYTES = 280;

    private static final int ENTRY_BYTES = 160;

    private record Id(String context, int id) {}

    /** Oldest version first; no list is empty or changed. */
    private final Map<String, List<SubjectVersion>> subjects = new ConcurrentHashMap<>();

    private final Map<Id, StoredSchema> byId = new ConcurrentHashMap<>();
    private final Map<UUID, List<StoredSchema>> byGuid = new ConcurrentHashMap<>();

    /** By context. An entry never falls and is never removed. */
    private final Map<String, Integer> highestIds = new ConcurrentHashMap<>();

    /** Values of the CONFIG, MODE and DELETE_SUBJECT records. */
    private final Map<RecordKey, String> values = new ConcurrentHashMap<>();

    /** Keys as other writers have spelled them. Compaction compares bytes, so each spelling needs a tombstone of its own. */
    private final Map<RecordKey, Set<String>> spellings = new ConcurrentHashMap<>();

    private final AtomicLong sizeBytes = new AtomicLong();
    private final AtomicInteger largestBytes = new AtomicInteger();

    /** See {@link SchemaLookup#byId}. */
    public Optional<StoredSchema> byId(String subject, int id) {
        Optional<StoredSchema> own = inContext(SubjectName.contextOf(subject), id);
        if (SubjectName.isQualified(subject)
                || (own.isPresent() && (highestIds.size() == 1 || isOf(subject, own.get())))) {
            return own;
        }
        // Several contexts may have this id: one that has it under the subject comes first.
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
        return versions(SubjectName.in(schema.context(), subject)).stream().anyMatch(it -> it.schema() == schema);
    }

    Optional<StoredSchema> inContext(String context, int id) {
        return Optional.ofNullable(byId.get(new Id(context, id)));
    }

    /** Returns the schemas with this GUID, of all contexts. */
    public List<StoredSchema> byGuid(UUID guid) {
        return byGuid.getOrDefault(guid, List.of());
    }

    /** Returns all versions of a subject, oldest first, also soft-deleted ones. */
    public List<SubjectVersion> versions(String subject) {
        return subjects.getOrDefault(subject, List.of());
    }

    /** Returns the versions that are not deleted, oldest first. */
    public List<SubjectVersion> liveVersions(String subject) {
        return versions(subject).stream().filter(it -> !it.deleted()).toList();
    }

    Optional<SubjectVersion> version(String subject, int version) {
        return versions(subject).stream().filter(it -> it.version() == version).findFirst();
    }

    /** Returns the versions of all subjects, in no order. */
    public Stream<SubjectVersion> allVersions() {
        return subjects.values().stream().flatMap(List::stream);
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

    /** About the heap that the state takes. */
    public long sizeBytes() {
        return sizeBytes.get();
    }

    /** Of the largest schema so far. */
    public int largestBytes() {
        return largestBytes.get();
    }

    /** Adds or replaces a version. */
    void put(String subject, int version, StoredSchema read, boolean deleted, long timeMs) {
        StoredSchema schema = inContext(read.context(), read.id())
                .filter(known -> known.content().equals(read.content()))
                .orElse(read);
        if (schema.addUses(1) == 1) {
            index(schema);
        }
        List<SubjectVersion> versions = new ArrayList<>(versions(subject));
        String shared = versions.isEmpty() ? subject : versions.getFirst().subject();
        Optional<SubjectVersion> replaced = version(subject, version);
        replaced.ifPresent(versions::remove);
        versions.add(new SubjectVersion(shared, version, schema, deleted, timeMs));
        versions.sort(Comparator.comparingInt(SubjectVersion::version));
        subjects.put(shared, List.copyOf(versions));
        sizeBytes.addAndGet(ENTRY_BYTES + subject.length());
        replaced.ifPresent(this::release);
    }

    void softDelete(String subject, int upToVersion) {
        subjects.computeIfPresent(subject, (any, versions) -> versions.stream()
                .map(it -> it.version() <= upToVersion ? it.softDeleted() : it)
                .toList());
    }

    void remove(SubjectVersion version) {
        List<SubjectVersion> rest = versions(version.subject()).stream()
                .filter(it -> it.version() != version.version())
                .toList();
        if (rest.isEmpty()) {
            subjects.remove(version.subject());
        } else {
            subjects.put(version.subject(), rest);
        }
        release(version);
    }

    private void index(StoredSchema schema) {
        raiseHighestId(schema.context(), schema.id());
        byGuid.merge(schema.guid(), List.of(schema), (known, added) -> Stream.concat(known.stream(), added.stream())
                .toList());
        byId.put(new Id(schema.context(), schema.id()), schema);
        sizeBytes.addAndGet(SCHEMA_BYTES + schema.content().sizeBytes());
        largestBytes.accumulateAndGet(schema.content().sizeBytes(), Math::max);
    }

    private void release(SubjectVersion version) {
        StoredSchema schema = version.schema();
        sizeBytes.addAndGet(-(ENTRY_BYTES + version.subject().length()));
        if (schema.addUses(-1) == 0) {
            byId.remove(new Id(schema.context(), schema.id()), schema);
            byGuid.computeIfPresent(
                    schema.guid(),
                    (any, known) -> known.size() == 1
                            ? null
                            : known.stream().filter(it -> it != schema).toList());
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

    /** Notes whether the topic has a record under another spelling of a key. */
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
