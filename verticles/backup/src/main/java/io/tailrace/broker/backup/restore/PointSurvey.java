// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.restore;

import static java.util.Objects.requireNonNull;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.ObjectId;
import io.tailrace.broker.backup.format.PointName;
import io.tailrace.broker.store.DamagedObjectException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/**
 * Sorts the restore points of a backup into usable and damaged ones, without reading records. A point is damaged if its
 * catalog is unreadable or lacks records, or if it needs an object that is missing or that the cluster has found damaged.
 *
 * @param usable oldest first
 * @param damaged oldest first
 */
public record PointSurvey(List<PointName> usable, List<PointName> damaged) {

    private static final int THREADS = 8;

    /** @param newest the newest readable catalog, which lists the objects that are known to be damaged */
    public static PointSurvey of(BackupFolder folder, List<PointName> points, Catalog newest) throws IOException {
        Set<ObjectId> intact = new HashSet<>();
        folder.list(BackupFolder.DATA, leaf -> ObjectId.parse(leaf).ifPresent(intact::add));
        intact.removeAll(newest.knownDamage());
        Set<PointName> usable = ConcurrentHashMap.newKeySet();
        try (ExecutorService pool = Executors.newFixedThreadPool(THREADS)) {
            for (List<PointName> sameBase : points.stream()
                    .collect(Collectors.groupingBy(PointName::base))
                    .values()) {
                usable.addAll(usable(folder, sameBase, intact, pool));
            }
        }
        // List the restore points again, so that those that a running cluster has deleted meanwhile are not reported as
        // damaged.
        Set<PointName> present = usable.size() == points.size() ? usable : Set.copyOf(folder.points());
        return new PointSurvey(
                points.stream().filter(usable::contains).toList(),
                points.stream()
                        .filter(it -> present.contains(it) && !usable.contains(it))
                        .toList());
    }

    private static List<PointName> usable(
            BackupFolder folder, List<PointName> sameBase, Set<ObjectId> intact, Executor pool) throws IOException {
        Catalog base;
        try {
            base = folder.readBase(sameBase.getFirst());
        } catch (DamagedObjectException damaged) {
            return List.of();
        }
        Map<PointName, CompletableFuture<Boolean>> checks = new HashMap<>();
        sameBase.forEach(point ->
                checks.put(point, CompletableFuture.supplyAsync(() -> isUsable(folder, point, base, intact), pool)));
        try {
            return sameBase.stream()
                    .filter(point -> requireNonNull(checks.get(point)).join())
                    .toList();
        } catch (CompletionException failed) {
            checks.values().forEach(check -> check.cancel(false));
            if (failed.getCause() instanceof UncheckedIOException io) {
                throw requireNonNull(io.getCause());
            }
            throw failed;
        }
    }

    private static boolean isUsable(BackupFolder folder, PointName point, Catalog base, Set<ObjectId> intact) {
        try {
            Catalog catalog = folder.read(point, base);
            return intact.containsAll(catalog.objects())
                    && catalog.missing(any -> true).isEmpty();
        } catch (DamagedObjectException damaged) {
            return false;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
