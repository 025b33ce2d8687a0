// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.registry;

import io.tailrace.schemas.CompatibilityCheck;
import io.tailrace.schemas.InvalidSchemaException;
import io.tailrace.schemas.ParseBudget;
import io.tailrace.schemas.ParsedSchema;
import io.tailrace.schemas.SchemaParser;
import io.tailrace.schemas.SchemaReference;
import io.tailrace.schemas.SchemaTooLargeException;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Parses schemas with their references, and caches the results for stored ones. The oldest entries are evicted when the
 * cache is full. Thread-safe.
 *
 * <p>One thread at a time works with large schemas, so that their memory does not add up.
 */
public final class ParsedSchemas {

    private static final int ENTRY_BYTES = 1_024;
    private static final int MAX_REFERENCES = 1_000;
    private static final int MAX_REFERENCED_CHARS = 4 << 20;

    /** @param peakBytes the heap that parsing took */
    private record Entry(StoredSchema schema, ParsedSchema parsed, long peakBytes, boolean isLarge) {

        /** Estimates the heap that this entry retains, which is about half of the peak during parsing. */
        long bytes() {
            return ENTRY_BYTES + peakBytes / 2;
        }
    }

    /** The heap for schemas. Its limits may change at any time. */
    public interface Memory {
        /** Returns the limit of the cache. */
        long cacheBytes();

        /** Returns the limit for parsing a stored schema. */
        long maxParseBytes();

        /** Returns the limit for parsing the schema of a request, which can be rejected. */
        default long freeParseBytes() {
            return maxParseBytes();
        }

        /** Receives the size of the cache after each change. */
        default void onCached(long bytes) {}
    }

    private record Fixed(long cacheBytes, long maxParseBytes) implements Memory {}

    private final Memory memory;
    private final ReentrantLock largeWork = new ReentrantLock(true);
    private final Map<StoredSchema, Entry> cache = new ConcurrentHashMap<>();
    private final Queue<Entry> oldestFirst = new ArrayDeque<>();
    private long usedBytes;

    /** Creates a cache for use outside a node. The parsing of one schema may take a third of the heap. */
    public ParsedSchemas(long capacityBytes) {
        this(capacityBytes, Runtime.getRuntime().maxMemory() / 3);
    }

    ParsedSchemas(long capacityBytes, long maxParseBytes) {
        this(new Fixed(capacityBytes, maxParseBytes));
    }

    public ParsedSchemas(Memory memory) {
        this.memory = memory;
    }

    public Optional<ParsedSchema> cached(StoredSchema schema) {
        return Optional.ofNullable(cache.get(schema)).map(Entry::parsed);
    }

    /**
     * Returns a stored schema in parsed form, which is slow unless it is cached. Throws a {@link RegistryException} if
     * its text or a reference is invalid.
     */
    public ParsedSchema get(RegistryState state, StoredSchema schema) {
        return cached(schema).orElseGet(() -> work(() -> load(state, schema)));
    }

    /**
     * Runs a task that calls {@link #load} or {@link #parse}. When the task meets a large schema, it takes a lock and
     * holds it to its end, so only one task at a time has large schemas.
     */
    <T> T work(Supplier<T> work) {
        try {
            return work.get();
        } finally {
            if (largeWork.isHeldByCurrentThread()) {
                largeWork.unlock();
            }
        }
    }

    @SuppressWarnings("LockNotBeforeTry") // work() releases the lock
    private void awaitTurn() {
        if (!largeWork.isHeldByCurrentThread()) {
            largeWork.lock();
        }
    }

    /** Returns a stored schema in parsed form. Call this only inside {@link #work}. */
    ParsedSchema load(RegistryState state, StoredSchema schema) {
        return entry(state, schema).parsed();
    }

    /**
     * Like {@link #load}, and charges the parsing to the check's work limit. It also charges for a cached schema, so
     * that the result of the check does not depend on the cache.
     */
    ParsedSchema load(RegistryState state, StoredSchema schema, CompatibilityCheck check) {
        Entry entry = entry(state, schema);
        check.addParse(entry.peakBytes());
        return entry.parsed();
    }

    private Entry entry(RegistryState state, StoredSchema schema) {
        Entry entry = cache.get(schema);
        if (entry == null) {
            ParseBudget budget = new ParseBudget(memory.maxParseBytes(), this::awaitTurn);
            ParsedSchema parsed = parse(state, schema.context(), schema.content(), SchemaParser.Mode.STORED, budget);
            entry = new Entry(schema, parsed, budget.usedBytes(), budget.isLarge());
            add(entry);
        } else if (entry.isLarge()) {
            awaitTurn();
        }
        return entry;
    }

    private synchronized void add(Entry entry) {
        if (cache.putIfAbsent(entry.schema(), entry) == null) {
            oldestFirst.add(entry);
            usedBytes += entry.bytes();
        }
        shrink();
    }

    /** Evicts the oldest schemas until the others fit, but keeps the newest. */
    public synchronized void shrink() {
        long capacityBytes = memory.cacheBytes();
        while (usedBytes > capacityBytes && oldestFirst.size() > 1) {
            Entry oldest = oldestFirst.remove();
            cache.remove(oldest.schema());
            usedBytes -= oldest.bytes();
        }
        memory.onCached(usedBytes);
    }

    /**
     * Parses the schema of a request. Call this only inside {@link #work}. The memory limit is a little lower than for
     * stored schemas, because the text may grow when it is stored.
     */
    ParsedSchema parse(RegistryState state, String context, SchemaContent content, SchemaParser.Mode mode) {
        long maxParseBytes = memory.freeParseBytes();
        return parse(
                state, context, content, mode, new ParseBudget(maxParseBytes - maxParseBytes / 16, this::awaitTurn));
    }

    private static ParsedSchema parse(
            RegistryState state, String context, SchemaContent content, SchemaParser.Mode mode, ParseBudget budget) {
        try {
            return SchemaParser.parse(
                    content.type(), content.text(), referencedTexts(state, context, content), mode, budget);
        } catch (SchemaTooLargeException large) {
            throw RegistryError.TOO_LARGE.because("The schema is too large: " + large.getMessage());
        } catch (InvalidSchemaException invalid) {
            throw RegistryError.INVALID_SCHEMA.because("Invalid schema: " + invalid.getMessage());
        }
    }

    /** Returns the texts of all direct and indirect references by name, dependencies first. */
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
