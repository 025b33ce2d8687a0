// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The versions of one subject. A change takes logarithmic time, so that a long history loads quickly. Thread-safe. */
final class SubjectVersions {

    /** The subject's name. All versions share this string, to save memory. */
    private final String subject;

    private final NavigableMap<Integer, SubjectVersion> live = new TreeMap<>();
    private final NavigableMap<Integer, SubjectVersion> deleted = new TreeMap<>();

    /** The cached list of versions; null after a change, until the next read. Reading it needs no lock. */
    private volatile @Nullable List<SubjectVersion> snapshot;

    SubjectVersions(String subject) {
        this.subject = subject;
    }

    /** Returns an immutable list, oldest first. */
    List<SubjectVersion> list() {
        List<SubjectVersion> known = snapshot;
        return known == null ? newSnapshot() : known;
    }

    private synchronized List<SubjectVersion> newSnapshot() {
        List<SubjectVersion> all = Stream.concat(deleted.values().stream(), live.values().stream())
                .sorted(Comparator.comparingInt(SubjectVersion::version))
                .toList();
        snapshot = all;
        return all;
    }

    synchronized @Nullable SubjectVersion get(int version) {
        return live.getOrDefault(version, deleted.get(version));
    }

    synchronized List<SubjectVersion> softDeleted() {
        return List.copyOf(deleted.values());
    }

    synchronized boolean isEmpty() {
        return live.isEmpty() && deleted.isEmpty();
    }

    /** Adds or replaces a version. Returns the replaced version, or null. */
    synchronized @Nullable SubjectVersion put(int version, StoredSchema schema, boolean isDeleted, long timeMs) {
        SubjectVersion replaced = remove(version);
        (isDeleted ? deleted : live).put(version, new SubjectVersion(subject, version, schema, isDeleted, timeMs));
        return replaced;
    }

    synchronized @Nullable SubjectVersion remove(int version) {
        snapshot = null;
        return (live.containsKey(version) ? live : deleted).remove(version);
    }

    synchronized void softDelete(int upToVersion) {
        snapshot = null;
        Map<Integer, SubjectVersion> older = live.headMap(upToVersion, true);
        older.forEach((number, version) -> deleted.put(number, version.softDeleted()));
        older.clear();
    }
}
