// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import io.tailrace.schemas.SchemaReference;
import io.tailrace.schemas.SchemaType;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.UUID;

/** A schema with its id. A node has one instance for each id of a context, so instances serve as keys of caches. */
public final class StoredSchema {

    private final String context;
    private final int id;
    private final List<UUID> guids;
    private final boolean countsMapEntries;
    private final SchemaContent content;

    /** How many versions have it; only the thread that changes the state uses this. */
    private int uses;

    /** Computed on first use; 0 until then. */
    private volatile int fingerprint;

    /**
     * @param guids the one that responses have, then others that headers of records may have
     * @param countsMapEntries see {@link #countsMapEntries}
     */
    StoredSchema(String context, int id, List<UUID> guids, SchemaContent content, boolean countsMapEntries) {
        this.countsMapEntries = countsMapEntries;
        this.context = context;
        this.id = id;
        this.guids = List.copyOf(new LinkedHashSet<>(guids));
        this.content = content;
    }

    /** Such as {@code .team}; {@code .} for the default context. */
    public String context() {
        return context;
    }

    public int id() {
        return id;
    }

    public UUID guid() {
        return guids.get(0);
    }

    /** Registries and releases differ in how they hash metadata and rules, so a schema with either has several GUIDs. */
    public List<UUID> guids() {
        return guids;
    }

    /**
     * Returns true if a map's entry type precedes a nested message, and the schema's writers are known to count it. That is unknown for a schema
     * that another registry or an earlier release has stored.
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

    /** Changes the count of versions that have this schema, and returns it. */
    int addUses(int change) {
        uses += change;
        return uses;
    }

    @Override
    public String toString() {
        return "schema " + id + (context.equals(SubjectName.DEFAULT_CONTEXT) ? "" : " of context " + context);
    }
}
