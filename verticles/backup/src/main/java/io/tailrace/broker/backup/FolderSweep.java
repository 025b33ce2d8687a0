// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.backup.format.RestorePoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Deletes the restore points that {@link PointRetention} does not keep, and then the objects that no remaining point
 * needs. It compares the store with the catalogs, so it also finds objects that failed requests have left behind. May
 * run concurrently with a {@link BackupRun}.
 *
 * <p>A run never lists an object again after dropping it from its catalog. So the oldest readable catalog of each run
 * lists all old objects that its later catalogs need.
 */
final class FolderSweep {

    private static final Pattern TIME = Pattern.compile("([0-9a-f]{12})-.*");

    /** The maximum number of objects that one cleanup deletes; the next one deletes the rest. */
    private static final int MAX_DELETIONS = 100_000;

    private final BackupFolder folder;
    private final long retentionMs;

    FolderSweep(BackupFolder folder, long retentionMs) {
        this.folder = folder;
        this.retentionMs = retentionMs;
    }

    /** @param current a catalog that the running backup has just written */
    void sweep(Catalog current, long nowMs) throws IOException {
        List<PointName> all = folder.points();
        List<PointName> kept = PointRetention.kept(all, nowMs, retentionMs);
        Set<PointName> staying = Set.copyOf(kept);
        for (PointName point : all) {
            if (!staying.contains(point)) {
                folder.delete(BackupFolder.POINTS, point.leaf());
            }
        }
        if (kept.isEmpty()) {
            return;
        }
        // Spare recent objects, because the catalog that needs them may still be uploading.
        long arrivedMs = Math.min(kept.getLast().timeMs(), nowMs - Math.min(retentionMs, PointRetention.HOUR_MS));
        delete(BackupFolder.POINTS, arrivedMs, leaf -> PointName.parse(leaf).isPresent());
        Set<String> bases = kept.stream().map(it -> it.base().leaf()).collect(Collectors.toSet());
        delete(BackupFolder.BASES, arrivedMs, bases::contains);
        sweepData(kept, current, nowMs);
    }

    private void sweepData(List<PointName> kept, Catalog current, long nowMs) throws IOException {
        Set<ObjectId> needed = current.objects();
        long settledMs = 0;
        if (kept.getFirst().isComplete() && kept.getFirst().timeMs() <= nowMs - retentionMs) {
            settledMs = current.settledMs();
            Set<Long> runs = new HashSet<>();
            for (PointName point : kept) {
                Optional<Catalog> oldest = runs.contains(point.run()) ? Optional.empty() : readIfIntact(point);
                if (oldest.isPresent()) {
                    runs.add(point.run());
                    needed.addAll(oldest.get().objects());
                    settledMs = Math.min(settledMs, oldest.get().settledMs());
                }
            }
        }
        if (settledMs > 0) {
            delete(BackupFolder.DATA, settledMs, leaf -> ObjectId.parse(leaf)
                    .filter(needed::contains)
                    .isPresent());
        }
    }

    /**
     * Reads a catalog, or returns empty if it is damaged. A damaged catalog cannot be restored, so its objects need not
     * be kept.
     */
    private Optional<Catalog> readIfIntact(PointName point) throws IOException {
        return folder.readNewest(List.of(point), (same, reportedByVerification) -> {})
                .map(RestorePoint::catalog);
    }

    /**
     * Deletes the objects from before a time that are not needed. Files whose names the backup cannot have generated
     * are kept.
     */
    private void delete(String kind, long beforeMs, Predicate<String> isNeeded) throws IOException {
        List<String> garbage = new ArrayList<>();
        folder.list(kind, leaf -> {
            Matcher time = TIME.matcher(leaf);
            if (!isNeeded.test(leaf)
                    && time.matches()
                    && HexFormat.fromHexDigitsToLong(time.group(1)) < beforeMs
                    && garbage.size() < MAX_DELETIONS) {
                garbage.add(leaf);
            }
        });
        for (String leaf : garbage) {
            folder.delete(kind, leaf);
        }
    }
}
