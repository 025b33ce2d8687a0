// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.Deadlines;
import java.io.IOException;

/**
 * Writes the catalogs of one backup run. Each is stored as its differences from a full catalog, the base. A new base is
 * written when the differences written so far add up to the size of one.
 */
final class PointWriter {

    /** A catalog that this backup run wrote has disappeared from the store, so the run cannot continue. */
    static final class FolderLostException extends IOException {

        private static final long serialVersionUID = 1L;

        FolderLostException(DamagedObjectException cause) {
            super("the backup has lost its newest catalog: " + Deadlines.reason(cause), cause);
        }
    }

    /** The cost of one request to the store, expressed in bytes, for deciding when to write a new full catalog. */
    private static final int REQUEST_BYTES = 16 << 10;

    private final BackupFolder folder;
    private final long run;

    private Catalog newest;
    private Catalog base = Catalog.EMPTY;
    private long baseMs;
    private long bytesUntilBase;

    /** @param newest the last catalog of an earlier run */
    PointWriter(BackupFolder folder, long run, Catalog newest) {
        this.folder = folder;
        this.run = run;
        this.newest = newest;
    }

    Catalog newest() {
        return newest;
    }

    /**
     * Handles a damaged catalog, and returns true if the newest restore point needs it. If it is the current full
     * catalog, the next restore point writes a new one.
     */
    boolean onDamagedCatalog(String kind, ObjectId id) {
        // A full catalog has the id of its first point, and outlives that point.
        boolean isBase = kind.equals(BackupFolder.BASES) && id.equals(new ObjectId(baseMs, run));
        if (isBase) {
            bytesUntilBase = 0;
        }
        return isBase || id.timeMs() == newest.lastPointMs();
    }

    /**
     * Writes a catalog to the store.
     *
     * @param timeMs the catalog's time, greater than in any earlier call. The catalog is a restore point if this equals
     *     its {@code lastPointMs}, and otherwise only saves progress
     */
    void write(Catalog catalog, long timeMs) throws IOException {
        ObjectId id = new ObjectId(timeMs, run);
        if (baseMs > 0) {
            try {
                folder.probe(BackupFolder.BASES, new ObjectId(baseMs, run));
            } catch (DamagedObjectException gone) {
                throw new FolderLostException(gone);
            }
        }
        if (bytesUntilBase <= 0) {
            byte[] whole = catalog.changesSince(Catalog.EMPTY);
            folder.write(BackupFolder.BASES, id.leaf(), whole);
            base = catalog;
            baseMs = timeMs;
            bytesUntilBase = (long) whole.length + REQUEST_BYTES;
        }
        boolean followsDeletion = !catalog.image()
                        .topicNames()
                        .keySet()
                        .containsAll(newest.image().topicNames().keySet())
                || (catalog.isPartial() && !newest.isPartial());
        PointName name = new PointName(id, baseMs, catalog.lastPointMs() == timeMs, followsDeletion);
        byte[] changes = catalog.changesSince(base);
        folder.write(BackupFolder.POINTS, name.leaf(), changes);
        bytesUntilBase -= changes.length;
        newest = catalog;
    }
}
