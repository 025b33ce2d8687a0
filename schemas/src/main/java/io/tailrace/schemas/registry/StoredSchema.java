// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import io.tailrace.schemas.SchemaReference;
import io.tailrace.schemas.SchemaType;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** A schema with its id. A node has one instance for each id of a context, so instances serve as keys of caches. */
public final class StoredSchema {

    private final String context;
    private final int id;
    private final List<UUID> guids;
    private final boolean countsMapEntries;
    private final SchemaContent content;

    /** For each subject, the number of its versions that have this schema. */
    private final Map<String, Integer> uses = new ConcurrentHashMap<>(1);

    /** The cached hash of the content's Protobuf fields; 0 until its first use. */
    private volatile int fingerprint;

    /**
     * @param guids first the GUID that the registry reports, then alternative GUIDs by which record headers may refer
     *     to this schema
     * @param countsMapEntries see {@link #countsMapEntries}
     */
    StoredSchema(String context, int id, List<UUID> guids, SchemaContent content, boolean countsMapEntries) {
        this.countsMapEntries = countsMapEntries;
        this.context = context;
        this.id = id;
        this.guids = List.copyOf(new LinkedHashSet<>(guids));
        this.content = content;
    }

    /** Returns the schema's context, such as {@code .team}, or {@code .} for the default context. */
    public String context() {
        return context;
    }

    public int id() {
        return id;
    }

    public UUID guid() {
        return guids.get(0);
    }

    /**
     * Returns all GUIDs of this schema. A schema with metadata or rules has several, because registries and releases
     * hash these differently.
     */
    public List<UUID> guids() {
        return guids;
    }

    /**
     * Returns true if this Protobuf schema declares a map before a nested message, and its producers are known to count
     * the map's implicit entry type in their message indexes. Returns false if another registry or an earlier release
     * stored the schema, because nothing is then known about its producers.
     */
    boolean countsMapEntries() {
        return countsMapEntries;
    }

    int fingerprint() {
        if (fingerprint == 0) {
            fingerprint = content.fingerprint();
        }
        return fingerprint;
    }

    public SchemaType type() {
        return content.type();
    }

    public String text() {
        return content.text();
    }

    public List<SchemaReference> references() {
        return content.references();
    }

    SchemaContent content() {
        return content;
    }

    /** Changes the count of a subject's versions that have this schema. */
    void addUses(String subject, int change) {
        uses.merge(subject, change, (count, added) -> count + added == 0 ? null : count + added);
    }

    /** Returns a live view of the subjects that have this schema. */
    Set<String> subjects() {
        return uses.keySet();
    }

    @Override
    public String toString() {
        return "schema " + id + (context.equals(SubjectName.DEFAULT_CONTEXT) ? "" : " of context " + context);
    }
}
