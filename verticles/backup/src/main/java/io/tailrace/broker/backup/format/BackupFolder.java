// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import io.tailrace.broker.backup.store.DamagedObjectException;
import io.tailrace.broker.backup.store.DecryptedRange;
import io.tailrace.broker.backup.store.EncryptedUpload;
import io.tailrace.broker.backup.store.ObjectStore;
import io.tailrace.broker.backup.store.ObjectVerifier;
import io.tailrace.broker.backup.store.StoreKey;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.InflaterInputStream;

/**
 * The backup of one cluster in a store. A cluster writes and deletes only in its own folder.
 *
 * <pre>
 * ID-FINGERPRINT/data/TIME-RANDOM                 batches of one or more partitions
 *               /bases/TIME-RUN                   a whole {@link Catalog}
 *               /points/TIME-RUN-BASE.point       the changes since a base
 * </pre>
 */
public record BackupFolder(ObjectStore store, String name, StoreKey key) {

    public static final String DATA = "data";
    public static final String BASES = "bases";
    public static final String POINTS = "points";

    /** The setting of a cluster that holds the first part of its folder's name. The controller draws it. */
    public static final String ID_SETTING = "backup.id";

    private static final Pattern NAME = Pattern.compile("([0-9a-z]+)-[0-9a-f]{8}");

    /** The folder of a cluster. With another secret it is another folder. */
    public static BackupFolder of(ObjectStore store, String id, String secret) {
        StoreKey key = StoreKey.of(secret, id);
        return new BackupFolder(store, id + "-" + key.fingerprint(), key);
    }

    /** The names of the folders in a store, sorted. */
    public static List<String> names(ObjectStore store) throws IOException {
        List<String> all = new ArrayList<>();
        store.list("", all::add);
        return all.stream().filter(NAME.asMatchPredicate()).sorted().toList();
    }

    /** Opens one of the {@link #names}; empty if it was written with another secret. */
    public static Optional<BackupFolder> open(ObjectStore store, String name, String secret) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? Optional.of(of(store, parts.group(1), secret)).filter(it -> it.name.equals(name))
                : Optional.empty();
    }

    /** Returns the start of the day on which the backup began; empty if the id was not drawn by a controller. */
    public OptionalLong firstDayMs() {
        try {
            LocalDate day =
                    LocalDate.parse(name.substring(0, Math.min(8, name.length())), DateTimeFormatter.BASIC_ISO_DATE);
            return OptionalLong.of(day.atStartOfDay(ZoneOffset.UTC).toInstant().toEpochMilli());
        } catch (DateTimeParseException otherId) {
            return OptionalLong.empty();
        }
    }

    /** All catalogs, oldest first. */
    public List<PointName> points() throws IOException {
        List<PointName> points = new ArrayList<>();
        list(POINTS, leaf -> PointName.parse(leaf).ifPresent(points::add));
        points.sort(PointName.ORDER);
        return points;
    }

    /** @throws DamagedObjectException if the point or its base is damaged or missing */
    public Catalog read(PointName point) throws IOException {
        return read(point, readBase(point));
    }

    public Catalog readBase(PointName point) throws IOException {
        return read(BASES, point.base().leaf(), Catalog.EMPTY);
    }

    /** @param base from {@link #readBase} */
    public Catalog read(PointName point, Catalog base) throws IOException {
        return read(POINTS, point.leaf(), base);
    }

    private Catalog read(String kind, String leaf, Catalog base) throws IOException {
        try {
            return base.withChanges(range(kind, leaf, 0, Integer.MAX_VALUE));
        } catch (EOFException cut) {
            throw incomplete(kind, leaf);
        }
    }

    /**
     * Reads the newest of these catalogs that is not damaged.
     *
     * @param candidates oldest first
     * @param onDamage receives each newer catalog that was skipped; of a damaged base, only the newest catalog
     */
    public Optional<RestorePoint> readNewest(
            List<PointName> candidates, BiConsumer<PointName, DamagedObjectException> onDamage) throws IOException {
        Set<ObjectId> damagedBases = new HashSet<>();
        for (PointName point : candidates.reversed()) {
            if (damagedBases.add(point.base())) {
                try {
                    Catalog base = readBase(point);
                    damagedBases.remove(point.base());
                    return Optional.of(new RestorePoint(this, point, read(point, base)));
                } catch (DamagedObjectException damaged) {
                    onDamage.accept(point, damaged);
                }
            }
        }
        return Optional.empty();
    }

    /** Returns a range of a data object. */
    public InputStream read(ObjectId object, long position, int length) {
        return range(DATA, object.leaf(), position, length);
    }

    /**
     * Reads the first frame of an object.
     *
     * @throws DamagedObjectException unless the object exists and was written under this name, with this folder's key
     */
    public void probe(String kind, ObjectId object) throws IOException {
        if (range(kind, object.leaf(), 0, 1).read() < 0) {
            throw incomplete(kind, object.leaf());
        }
    }

    /**
     * Reads a whole object. A catalog is also decompressed, which shows whether it is complete.
     *
     * @throws DamagedObjectException if it is missing, changed or shorter than {@code minBytes}
     */
    public void verify(String kind, String leaf, long minBytes, ObjectVerifier.Throttle throttle) throws IOException {
        new ObjectVerifier(store, key, throttle)
                .verify(path(kind, leaf), in -> kind.equals(DATA) ? in : new InflaterInputStream(in), minBytes);
    }

    DamagedObjectException incomplete(String kind, String leaf) {
        return DamagedObjectException.incomplete(path(kind, leaf));
    }

    private InputStream range(String kind, String leaf, long position, int length) {
        return new DecryptedRange(store, key, path(kind, leaf), position, length);
    }

    /** Begins an object. The name must never have been used, not even by a request that failed. */
    public EncryptedUpload create(String kind, String leaf) throws IOException {
        return new EncryptedUpload(store, key, path(kind, leaf));
    }

    /** As {@link #create}, with all of the content. */
    public void write(String kind, String leaf, byte[] content) throws IOException {
        try (EncryptedUpload upload = create(kind, leaf)) {
            upload.write(ByteBuffer.wrap(content));
            upload.finish();
        }
    }

    public void list(String kind, Consumer<String> leaves) throws IOException {
        store.list(name + "/" + kind, leaves);
    }

    public void delete(String kind, String leaf) throws IOException {
        store.delete(path(kind, leaf));
    }

    private String path(String kind, String leaf) {
        return name + "/" + kind + "/" + leaf;
    }
}
