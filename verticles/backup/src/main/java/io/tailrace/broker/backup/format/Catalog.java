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
import java.util.stream.Collectors;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * A cluster at one moment: its metadata, and where the records of its partitions are in the store.
 *
 * @param copies has no entry for a partition that never had a record
 * @param lastPointMs the time of the newest complete point, this one included; 0 if there is none
 * @param settledMs later catalogs of the same run list an object from before this time only if this catalog lists it
 * @param lagging partitions that had no leader or could not be copied, each with the time of the last point that had all of its records, or
 *     {@link #NEVER}
 * @param partialSinceMs 0, unless the newest point is partial: it may split transactions, or lack records that earlier points have. Then the
 *     time of the last point that is not partial, or {@link #NEVER}
 * @param health empty in the catalogs of releases that do not verify their backups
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

    /** Takes the place of a point's time if there has been no such point. */
    public static final long NEVER = 1;

    /** The findings of the cluster about its backup. */
    public record Health(Verification verification, List<Incident> incidents) {

        public static final Health NONE = new Health(Verification.NONE, List.of());
    }

    private static final int FORMAT = 1;

    /** @param image a metadata snapshot; empty if it is that of the base */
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

    /** Returns the oldest time of the lagging partitions, or 0 if there are none. */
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

    /** Returns a sentence with the operator's choices at a partial point. */
    public String partialChoices() {
        return "Restore it with --partial"
                + (partialSinceMs == NEVER
                        ? ""
                        : ", or restore the last whole point with --at " + Instant.ofEpochMilli(partialSinceMs));
    }

    /** Returns the highest position that a group may have after a restore: the end of a lagging partition, else no limit. */
    long maxPosition(PartitionKey partition) {
        PartitionCopy copy = copies.get(partition);
        if (!lagging.containsKey(partition)) {
            return Long.MAX_VALUE;
        }
        return copy == null ? 0 : copy.end();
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

    /** Returns the objects that the cluster has found damaged or missing, also those that only earlier points need. */
    public Set<ObjectId> knownDamage() {
        return health.orElse(Health.NONE).verification().damaged().keySet();
    }

    /** Encodes the differences from an earlier catalog. A partition's copy may disappear only with its topic. */
    @SuppressWarnings("ReferenceEquality") // an unchanged copy is the same instance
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
