// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import io.tailrace.schemas.ParsedSchema;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/**
 * The schemas that one node knows, for code that decodes or checks records. Thread-safe; only {@link #parseNow} blocks.
 *
 * <p>A node follows the topic {@code _schemas}, so it may miss a schema that another node has just registered. After a
 * miss, call {@link #catchUp} and look again. Stages complete on any thread.
 */
public interface SchemaLookup {

    /**
     * Finds the schema of an id, also a soft-deleted one.
     *
     * @param subject such as {@code orders-value}, or empty; a subject without a context searches all contexts, the default one first
     */
    Optional<StoredSchema> byId(String subject, int id);

    Optional<StoredSchema> byGuid(UUID guid);

    /** Returns the newest version that is not deleted. */
    Optional<SubjectVersion> latest(String subject);

    /** Returns all versions, also soft-deleted ones, the oldest first. */
    List<SubjectVersion> versions(String subject);

    /** Whether a version of the subject has this id and is not deleted. */
    boolean belongsTo(String subject, int id);

    /** Returns true if a version of the subject has this GUID and is not deleted. */
    boolean belongsTo(String subject, UUID guid);

    /**
     * Returns the subjects that have this schema, also as a soft-deleted version, and their aliases. It scans all
     * aliases, so callers should cache the result.
     */
    List<String> subjectsOf(StoredSchema schema);

    /** Whether the node knows no schema. */
    boolean isEmpty();

    /** Whether the topic {@code _schemas} exists and the registry is enabled. If not, no record can be decoded. */
    boolean isUsed();

    /** Returns the parsed schema if the cache has it. */
    Optional<ParsedSchema> cached(StoredSchema schema);

    /** Parses on a worker unless the cache has the schema. Fails with the reason if the text or a reference is unusable. */
    CompletionStage<ParsedSchema> parse(StoredSchema schema);

    /** As {@link #parse}, on the calling thread, which must be a worker. Throws a {@link RegistryException} with the reason. */
    ParsedSchema parseNow(StoredSchema schema);

    /**
     * Completes when this node has all schemas that were registered before the call; at once if the topic does not exist. Concurrent calls share one request to the
     * topic's leader. Fails within seconds if that leader is unreachable: an unknown id may then be valid.
     */
    CompletionStage<Void> catchUp();
}
