// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import io.tailrace.schemas.SchemaReference;
import io.tailrace.schemas.SchemaType;
import java.util.List;
import java.util.UUID;

/** A schema with its id. A node has one instance for each id of a context, so instances serve as keys of caches. */
public final class StoredSchema {

    private final String context;
    private final int id;
    private final UUID guid;
    private final SchemaContent content;

    /** How many versions have it; only the thread that changes the state uses this. */
    private int uses;

    StoredSchema(String context, int id, UUID guid, SchemaContent content) {
        this.context = context;
        this.id = id;
        this.guid = guid;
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
        return guid;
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
