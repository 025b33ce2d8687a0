// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.Secrets;
import io.tailrace.cluster.metadata.TopicImage;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A restore point of a backup, with its catalog read from the store. */
public record RestorePoint(BackupFolder folder, PointName name, Catalog catalog) {

    /**
     * Returns the newest readable point at or before a time.
     *
     * @param backup the name of a folder; may be left out if the store has only one
     * @param warnings receives a sentence for each newer point that is damaged
     * @throws IOException with a message for the operator
     */
    public static RestorePoint find(
            ObjectStore store, Secrets secrets, Optional<String> backup, long atMs, Consumer<String> warnings)
            throws IOException {
        BackupFolder folder = folder(store, secrets, backup);
        List<PointName> points = complete(folder.points());
        if (points.isEmpty()) {
            throw new IOException("the backup " + folder.name() + " has no complete point");
        }
        if (points.getFirst().timeMs() > atMs) {
            throw new IOException("the oldest point of the backup is from "
                    + Instant.ofEpochMilli(points.getFirst().timeMs()) + "; choose a later time");
        }
        return newest(folder, points, atMs, warnings)
                .orElseThrow(() -> new IOException("the backup " + folder.name() + " has no readable point"
                        + (atMs == Long.MAX_VALUE ? "" : " until " + Instant.ofEpochMilli(atMs))));
    }

    /**
     * Returns the newest readable restore point, at or before {@code atMs}, that has a topic with this name which
     * matches {@code wanted}.
     */
    public static Optional<RestorePoint> findWith(
            BackupFolder folder, String topic, Predicate<TopicImage> wanted, long atMs, Consumer<String> warnings)
            throws IOException {
        List<PointName> all =
                folder.points().stream().filter(it -> it.timeMs() <= atMs).toList();
        List<PointName> points = complete(all);
        for (PointName name : lastOfEachTopic(all).reversed()) {
            Optional<RestorePoint> found = newest(folder, points, name.timeMs(), warnings)
                    .filter(it -> it.catalog.image().topic(topic).filter(wanted).isPresent());
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /** Returns the newest of these points that is readable, and not later than a time. */
    public static Optional<RestorePoint> newest(
            BackupFolder folder, List<PointName> points, long atMs, Consumer<String> warnings) throws IOException {
        return folder.readNewest(
                points.stream().filter(it -> it.timeMs() <= atMs).toList(),
                (point, damage) -> warnings.accept("The point " + Instant.ofEpochMilli(point.timeMs())
                        + " is skipped, because " + damage.getMessage() + "."));
    }

    /** Returns the last point before each deletion of a topic, and the newest point, oldest first. */
    public static List<PointName> lastOfEachTopic(List<PointName> all) {
        Set<PointName> last = new LinkedHashSet<>();
        PointName before = null;
        for (PointName it : all) {
            if (before != null && it.followsDeletion()) {
                last.add(before);
            }
            before = it.isComplete() ? it : before;
        }
        if (before != null) {
            last.add(before);
        }
        return List.copyOf(last);
    }

    public static List<PointName> complete(List<PointName> all) {
        return all.stream().filter(PointName::isComplete).toList();
    }

    /**
     * Opens the named folder, or the only one. It never chooses between several: the newest may belong to an empty cluster that started
     * after the disks were lost.
     */
    public static BackupFolder folder(ObjectStore store, Secrets secrets, Optional<String> backup) throws IOException {
        List<String> names = BackupFolder.names(store);
        if (names.isEmpty()) {
            throw new IOException("there is no backup in " + store);
        }
        if (backup.isPresent() ? !names.contains(backup.get()) : names.size() > 1) {
            throw new IOException(store + " has the backups " + String.join(", ", names)
                    + ". Choose one with --backup; tailrace restore --list describes them");
        }
        String name = backup.orElse(names.getFirst());
        return BackupFolder.open(store, name, secrets)
                .orElseThrow(() -> new IOException("the backup " + name + " was written with another backup.secret"));
    }

    public Instant time() {
        return Instant.ofEpochMilli(name.timeMs());
    }
}
