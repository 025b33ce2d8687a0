// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.cluster.metadata.MetadataFormatException;
import io.tailrace.cluster.metadata.StoredTopic;
import io.tailrace.cluster.metadata.codec.StoredTopicCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;

/**
 * The descriptions of the tiered topics in a cluster's folder. A description never changes; a newer one gets a new name,
 * and the one with the highest metadata version counts. The methods do blocking I/O.
 */
record Descriptions(ClusterFolder folder) {
    static final String FOLDER = "topics";
    private static final Pattern NAME =
            Pattern.compile("([\\w-]{22})\\.(\\d{1,18})\\.(\\d{1,18})\\.\\p{XDigit}{16}\\.(\\d{1,8})(\\.tmp)?");
    private static final int MAX_ATTEMPTS = 3;

    /** The name of a description, and its fields. */
    record Entry(String name, Uuid topicId, long version, long writtenMs, int bytes) {
        static final Comparator<Entry> ORDER =
                Comparator.comparingLong(Entry::version).thenComparingLong(Entry::writtenMs);

        static Optional<Entry> parse(String name) {
            Matcher parts = NAME.matcher(name);
            return parts.matches()
                    ? Optional.of(new Entry(
                            name,
                            Uuid.fromString(parts.group(1)),
                            Long.parseLong(parts.group(2)),
                            Long.parseLong(parts.group(3)),
                            Integer.parseInt(parts.group(4))))
                    : Optional.empty();
        }
    }

    record Found(Entry entry, StoredTopic topic) {}

    /** Lists all descriptions, also outdated and unfinished ones. */
    List<Entry> list() throws IOException {
        List<Entry> entries = new ArrayList<>();
        folder.list(FOLDER, name -> Entry.parse(name).ifPresent(entries::add));
        return entries;
    }

    /** Returns the newest description of each topic, by topic id. */
    Map<Uuid, Entry> newest() throws IOException {
        Map<Uuid, Entry> newest = new HashMap<>();
        for (Entry entry : list()) {
            if (!entry.name.endsWith(".tmp")) {
                newest.merge(entry.topicId, entry, BinaryOperator.maxBy(Entry.ORDER));
            }
        }
        return newest;
    }

    /**
     * Reads a description, or its successor if the cluster has replaced it meanwhile. It never falls back to an older
     * one, which could bring deleted records back.
     */
    Found readLatest(Entry listed) throws IOException {
        Entry entry = listed;
        for (int attempt = 1; ; attempt++) {
            try {
                return new Found(entry, read(entry));
            } catch (DamagedObjectException unreadable) {
                Entry successor = newest().get(entry.topicId);
                if (successor == null || Entry.ORDER.compare(successor, entry) <= 0 || attempt == MAX_ATTEMPTS) {
                    throw unreadable;
                }
                entry = successor;
            }
        }
    }

    private StoredTopic read(Entry entry) throws IOException {
        return decode(entry, folder.read(FOLDER + "/" + entry.name, 0, entry.bytes));
    }

    /** Returns the bytes of a description, and throws if it is damaged. */
    byte[] readChecked(Entry entry) throws IOException {
        byte[] bytes = folder.read(FOLDER + "/" + entry.name, 0, entry.bytes);
        decode(entry, bytes);
        return bytes;
    }

    private static StoredTopic decode(Entry entry, byte[] bytes) throws IOException {
        try {
            return StoredTopicCodec.decode(bytes);
        } catch (MetadataFormatException malformed) {
            throw new DamagedObjectException(
                    "the description " + FOLDER + "/" + entry.name + " cannot be read: " + malformed.getMessage(),
                    malformed);
        }
    }

    /** Writes a description, and reads it back. */
    Entry write(StoredTopic topic, long version, long nowMs) throws IOException {
        byte[] bytes = StoredTopicCodec.encode(topic);
        long nonce = Uuid.randomUuid().getLeastSignificantBits();
        String name = String.format(Locale.ROOT, "%s.%d.%d.%016x.%d", topic.id(), version, nowMs, nonce, bytes.length);
        Entry entry = new Entry(name, topic.id(), version, nowMs, bytes.length);
        try (ObjectStore.Upload upload = folder.upload(FOLDER + "/" + name)) {
            upload.write(bytes, bytes.length);
            upload.finish();
        }
        read(entry);
        return entry;
    }

    void delete(Entry entry) throws IOException {
        folder.delete(FOLDER + "/" + entry.name);
    }
}
