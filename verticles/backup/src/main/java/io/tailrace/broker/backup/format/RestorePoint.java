// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import io.tailrace.broker.backup.store.ObjectStore;
import io.tailrace.cluster.metadata.TopicImage;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** A complete point of a backup, read from the store. */
public record RestorePoint(BackupFolder folder, PointName name, Catalog catalog) {

    /**
     * The newest point at or before a time.
     *
     * @param backup the name of a folder; may be left out if the store has only one
     * @throws IOException with a message for the operator
     */
    public static RestorePoint find(ObjectStore store, String secret, Optional<String> backup, long atMs)
            throws IOException {
        BackupFolder folder = folder(store, secret, backup);
        List<PointName> points = complete(folder.points());
        if (points.isEmpty()) {
            throw new IOException("the backup " + folder.name() + " has no complete point");
        }
        PointName name = points.reversed().stream()
                .filter(it -> it.timeMs() <= atMs)
                .findFirst()
                .orElseThrow(() -> new IOException("the oldest point of the backup is from "
                        + Instant.ofEpochMilli(points.getFirst().timeMs()) + "; choose a later time"));
        return new RestorePoint(folder, name, folder.read(name));
    }

    /** The newest point at or before a time with a wanted topic of that name: the last one before its deletion, if it was deleted. */
    public static Optional<RestorePoint> findWith(
            BackupFolder folder, String topic, Predicate<TopicImage> wanted, long atMs) throws IOException {
        List<PointName> all =
                folder.points().stream().filter(it -> it.timeMs() <= atMs).toList();
        for (PointName name : lastOfEachTopic(all).reversed()) {
            Catalog catalog = folder.read(name);
            if (catalog.image().topic(topic).filter(wanted).isPresent()) {
                return Optional.of(new RestorePoint(folder, name, catalog));
            }
        }
        return Optional.empty();
    }

    /** The points before deletions of topics, and the newest point; oldest first. */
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

    /** Never guesses between folders: the newest may be that of an empty cluster that started after the disks were lost. */
    public static BackupFolder folder(ObjectStore store, String secret, Optional<String> backup) throws IOException {
        List<String> names = BackupFolder.names(store);
        if (names.isEmpty()) {
            throw new IOException("there is no backup in " + store);
        }
        if (backup.isPresent() ? !names.contains(backup.get()) : names.size() > 1) {
            throw new IOException(store + " has the backups " + String.join(", ", names)
                    + ". Choose one with --backup; tailrace restore --list describes them");
        }
        String name = backup.orElse(names.getFirst());
        return BackupFolder.open(store, name, secret)
                .orElseThrow(() -> new IOException("the backup " + name + " was written with another backup.secret"));
    }

    public Instant time() {
        return Instant.ofEpochMilli(name.timeMs());
    }
}
