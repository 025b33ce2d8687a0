// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import io.tailrace.schemas.InvalidSchemaException;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaParser;
import io.tailrace.schemas.SchemaReference;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Parses schemas with their references, and caches the results for stored ones. The oldest entries leave when the cache is full. Any thread. */
public final class ParsedSchemas {

    /** A parsed schema takes about this many times its text. */
    private static final int EXPANSION = 12;

    private static final int ENTRY_BYTES = 1_024;
    private static final int MAX_REFERENCES = 1_000;
    private static final int MAX_REFERENCED_CHARS = 4 << 20;

    private record Entry(StoredSchema schema, long bytes) {}

    private final long capacityBytes;
    private final Map<StoredSchema, ParsedSchema> cache = new ConcurrentHashMap<>();
    private final Queue<Entry> oldestFirst = new ArrayDeque<>();
    private long usedBytes;

    public ParsedSchemas(long capacityBytes) {
        this.capacityBytes = capacityBytes;
    }

    public Optional<ParsedSchema> cached(StoredSchema schema) {
        return Optional.ofNullable(cache.get(schema));
    }

    /** Takes long unless the schema is cached. Throws a {@link RegistryException} if its text or a reference is unusable. */
    public ParsedSchema get(RegistryState state, StoredSchema schema) {
        ParsedSchema known = cache.get(schema);
        if (known != null) {
            return known;
        }
        Map<String, String> referenced = referencedTexts(state, schema.context(), schema.content());
        ParsedSchema parsed = parse(schema.content(), referenced, false);
        add(new Entry(schema, ENTRY_BYTES + EXPANSION * (schema.text().length() + chars(referenced))), parsed);
        return parsed;
    }

    private synchronized void add(Entry entry, ParsedSchema parsed) {
        if (cache.putIfAbsent(entry.schema(), parsed) == null) {
            oldestFirst.add(entry);
            usedBytes += entry.bytes();
        }
        while (usedBytes > capacityBytes && oldestFirst.size() > 1) {
            Entry oldest = oldestFirst.remove();
            cache.remove(oldest.schema());
            usedBytes -= oldest.bytes();
        }
    }

    /** Parses a schema of a request. */
    static ParsedSchema parse(RegistryState state, String context, SchemaContent content, boolean validate) {
        return parse(content, referencedTexts(state, context, content), validate);
    }

    private static ParsedSchema parse(SchemaContent content, Map<String, String> referenced, boolean validate) {
        try {
            return SchemaParser.parse(content.type(), content.text(), referenced, validate);
        } catch (InvalidSchemaException invalid) {
            throw RegistryError.INVALID_SCHEMA.because("Invalid schema: " + invalid.getMessage());
        }
    }

    /** Returns the texts of all direct and indirect references by name, each after those that it needs. */
    private static Map<String, String> referencedTexts(RegistryState state, String context, SchemaContent content) {
        Map<String, String> texts = new LinkedHashMap<>();
        collect(state, context, content, new HashSet<>(), texts);
        if (chars(texts) > MAX_REFERENCED_CHARS) {
            throw RegistryError.TOO_LARGE.because(
                    "The references of the schema have more than " + MAX_REFERENCED_CHARS + " characters");
        }
        return texts;
    }

    private static void collect(
            RegistryState state, String context, SchemaContent content, Set<String> seen, Map<String, String> texts) {
        for (SchemaReference reference : content.references()) {
            if (!seen.add(reference.name())) {
                continue;
            }
            if (seen.size() > MAX_REFERENCES) {
                throw RegistryError.TOO_LARGE.because("The schema has more than " + MAX_REFERENCES + " references");
            }
            StoredSchema target = state.version(SubjectName.in(context, reference.subject()), reference.version())
                    .orElseThrow(() -> missing(reference))
                    .schema();
            collect(state, target.context(), target.content(), seen, texts);
            texts.put(reference.name(), target.text());
        }
    }

    static RegistryException missing(SchemaReference reference) {
        return RegistryError.INVALID_SCHEMA.because("Invalid schema: the reference '" + reference.name()
                + "' needs version " + reference.version() + " of subject '" + reference.subject()
                + "', which is not registered");
    }

    private static long chars(Map<String, String> texts) {
        return texts.values().stream().mapToLong(String::length).sum();
    }
}
