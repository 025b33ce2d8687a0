// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import io.tailrace.broker.bus.RecordWire;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataFormatException;
import io.tailrace.cluster.metadata.codec.ImageSnapshot;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * The index of a backup at one moment: the cluster's metadata, and where the records of its partitions are in the
 * store.
 *
 * @param copies the stored records of each partition; no entry for a partition that never had a record
 * @param lastPointMs the time of the newest restore point, which may be this catalog; 0 if there is none
 * @param settledMs the time before which objects that this catalog does not list are obsolete: no later catalog of the
 *     same run will list them
 * @param lagging the partitions that had no leader or could not be copied, each with the time of the last restore point
 *     that had all of its records, or {@link #NEVER}
 * @param partialSinceMs 0 normally. If the newest restore point is partial, meaning that it may split transactions or
 *     lack records of earlier points, the time of the last point that is not, or {@link #NEVER}
 * @param health the verification results and incidents; empty in catalogs of earlier releases
 */
public record Catalog(
        ClusterImage image,
        Map<PartitionKey, PartitionCopy> copies,
        long lastPointMs,
        long settledMs,
        Map<PartitionKey, Long> lagging,
        long partialSinceMs,
        Optional<Health> health) {

    /** The state before the first backup. */
    public static final Catalog EMPTY =
            new Catalog(ClusterImage.empty(""), Map.of(), 0, 0, Map.of(), 0, Optional.empty());

    /** A placeholder for the time of a restore point, which means that there has been no such point. */
    public static final long NEVER = 1;

    /** The verification results and incidents of the backup. */
    public record Health(Verification verification, List<Incident> incidents) {

        public static final Health NONE = new Health(Verification.NONE, List.of());
    }

    private static final int FORMAT = 1;

    /**
     * The serialized form of a catalog, as its differences from a full catalog.
     *
     * @param image a metadata snapshot; empty if it equals that of the full catalog
     */
    private record Stored(
            int format,
            ByteBuffer image,
            List<PartitionCopy> changed,
            long lastPointMs,
            long settledMs,
            Map<PartitionKey, Long> lagging,
            long partialSinceMs,
            Optional<Health> health) {}

    public Catalog {
        copies = Map.copyOf(copies);
        lagging = Map.copyOf(lagging);
    }

    /** Returns the earliest time since which a partition has lagged, or 0 if none lags. */
    public long laggingSinceMs() {
        return lagging.values().stream().min(Long::compare).orElse(0L);
    }

    /** Describes the lagging partitions for an operator. Returns an empty string if there are none. */
    public String lag() {
        return lagging.entrySet().stream()
                .min(Map.Entry.<PartitionKey, Long>comparingByValue()
                        .thenComparing(it -> it.getKey().topicPartition().toString()))
                .map(it -> "%s%s had no leader or could not be copied, so %s may be missing there"
                        .formatted(
                                it.getKey().topicPartition(),
                                lagging.size() > 1 ? " and " + (lagging.size() - 1) + " more partitions" : "",
                                recordsAtRisk(it.getKey(), it.getValue())))
                .orElse("");
    }

    private String recordsAtRisk(PartitionKey partition, long sinceMs) {
        PartitionCopy copy = copies.get(partition);
        return sinceMs == NEVER || (copy != null && copy.begunMs() > sinceMs)
                ? "any records"
                : "records after " + Instant.ofEpochMilli(sinceMs);
    }

    public boolean isPartial() {
        return partialSinceMs > 0;
    }

    /** Returns a sentence that tells the operator how to proceed if this restore point is partial. */
    public String partialChoices() {
        return "Restore it with --partial"
                + (partialSinceMs == NEVER
                        ? ""
                        : ", or restore the last whole point with --at " + Instant.ofEpochMilli(partialSinceMs));
    }

    /**
     * Returns the highest offset that a group may have in this partition after a restore: the end of the stored records
     * if the partition lags, and otherwise {@link Long#MAX_VALUE}.
     */
    long maxPosition(PartitionKey partition) {
        PartitionCopy copy = copies.get(partition);
        if (!lagging.containsKey(partition)) {
            return Long.MAX_VALUE;
        }
        return copy == null ? 0 : copy.end();
    }

    /** Returns a line for each range of these partitions that the backup has skipped, because the cluster had lost it. */
    public List<String> missing(Predicate<PartitionKey> wanted) {
        return copies.entrySet().stream()
                .filter(it -> wanted.test(it.getKey()))
                .flatMap(it -> it.getValue().missing().stream()
                        .map(range -> it.getKey().topicPartition() + ": " + range))
                .sorted()
                .toList();
    }

    /** Returns the size of all records. */
    public long bytes() {
        return copies.values().stream().mapToLong(PartitionCopy::bytes).sum();
    }

    /** Returns the data objects that a restore reads. */
    public Set<ObjectId> objects() {
        return copies.values().stream()
                .flatMap(copy -> copy.extents().stream())
                .map(Extent::object)
                .collect(Collectors.toCollection(HashSet::new));
    }

    /**
     * Returns the objects that verification has found damaged or missing, including those that only earlier restore
     * points need.
     */
    public Set<ObjectId> knownDamage() {
        return health.orElse(Health.NONE).verification().damaged().keySet();
    }

    /**
     * Encodes the differences from an earlier catalog. The format cannot express the removal of a partition, except by
     * deleting its topic.
     */
    @SuppressWarnings("ReferenceEquality") // an unchanged PartitionCopy is the same instance
    public byte[] changesSince(Catalog base) throws IOException {
        List<PartitionCopy> changed = new ArrayList<>();
        copies.forEach((partition, copy) -> {
            PartitionCopy before = base.copies.get(partition);
            if (copy != before) {
                changed.add(copy.changesSince(before));
            }
        });
        byte[] snapshot = image.version() == base.image.version() ? new byte[0] : ImageSnapshot.encode(image);
        Buffer plain = Buffer.buffer();
        RecordWire.write(
                Stored.class,
                new Stored(
                        FORMAT,
                        ByteBuffer.wrap(snapshot),
                        changed,
                        lastPointMs,
                        settledMs,
                        lagging,
                        partialSinceMs,
                        health.map(it -> new Health(it.verification().toStore(), it.incidents()))),
                plain);
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(packed)) {
            out.write(plain.getBytes());
        }
        return packed.toByteArray();
    }

    /** Returns this catalog with a result of {@link #changesSince} applied. */
    Catalog withChanges(InputStream changes) throws IOException {
        Stored stored;
        try (InputStream in = new InflaterInputStream(changes)) {
            stored = RecordWire.read(Stored.class, Buffer.buffer(in.readAllBytes()), 0);
        }
        if (stored.format() != FORMAT) {
            throw new IOException("the backup has format " + stored.format() + "; use a newer release of Tailrace");
        }
        ClusterImage later = stored.image().hasRemaining() ? decode(stored.image()) : image;
        Map<PartitionKey, PartitionCopy> all = new HashMap<>(copies);
        all.keySet().removeIf(partition -> later.topic(partition.topicId()).isEmpty());
        for (PartitionCopy change : stored.changed()) {
            PartitionKey partition =
                    PartitionKey.of(later.topic(change.topicId()).orElseThrow(), change.partition());
            all.put(partition, change.appliedTo(copies.get(partition)));
        }
        return new Catalog(
                later,
                all,
                stored.lastPointMs(),
                stored.settledMs(),
                stored.lagging(),
                stored.partialSinceMs(),
                stored.health());
    }

    private static ClusterImage decode(ByteBuffer snapshot) throws IOException {
        byte[] bytes = new byte[snapshot.remaining()];
        snapshot.get(bytes);
        try {
            return ImageSnapshot.decode(bytes);
        } catch (MetadataFormatException newer) {
            throw new IOException(
                    "the backup was written by a newer release of Tailrace: " + newer.getMessage(), newer);
        }
    }
}
