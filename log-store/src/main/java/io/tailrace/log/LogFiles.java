// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.Disk.OpenMode;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.recovery.LogLoader;
import io.tailrace.log.recovery.PartitionMetadata;
import io.tailrace.log.recovery.TruncationNote;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentListing;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** The directory of one partition, and the files in it that are not its segments'. */
final class LogFiles {

    /** How many producer snapshots stay: the last, and one to fall back on, and one that a ticket may still be writing. */
    private static final int SNAPSHOTS_KEPT = 3;

    private final Disk disk;
    private final Path home;
    private final TopicPartition partition;

    /** Where the directory is now; null while it has the name of its partition. */
    private @Nullable Path aside;

    /** Offsets of the producer snapshots that may be there; null until the directory was looked at. */
    private @Nullable TreeSet<Long> snapshots;

    LogFiles(Disk disk, Path home, TopicPartition partition) {
        this.disk = disk;
        this.home = home;
        this.partition = partition;
    }

    /** Created when needed, because there may be tens of thousands of idle logs. */
    Path directory() {
        Path moved = aside;
        return moved == null ? home.resolve(partition.toString()) : moved;
    }

    /** Forgets what can be computed again, because the log is idle. */
    void rest() {
        snapshots = null;
    }

    Path file(String name) {
        return directory().resolve(name);
    }

    /** Creates the directory and writes its topic id. Neither is durable before {@link #addCreation}'s ticket is synced. */
    void create(Uuid topicId) {
        disk.createDirectories(directory());
        try (DiskFile metadata = disk.open(file(PartitionMetadata.FILE), OpenMode.TRUNCATE)) {
            metadata.write(ByteBuffer.wrap(PartitionMetadata.encode(topicId)), 0);
        }
    }

    /**
     * As {@link #create}, but blocks until the directory is on disk with its topic id: for a name that a checkpoint may still
     * give to a deleted log, whose promises a torn creation would have to answer for; so would a whole one, if it is of the same topic.
     *
     * @param note says that nothing of that log is here
     * @param aside where to make it before it gets its name; a start removes it from there
     */
    void createDurably(Uuid topicId, TruncationNote note, Path aside) {
        disk.createDirectories(aside);
        DurableFile.write(disk, aside.resolve(TruncationNote.FILE), note.encode());
        DurableFile.write(disk, aside.resolve(PartitionMetadata.FILE), PartitionMetadata.encode(topicId));
        disk.rename(aside, directory());
    }

    /** Makes the creation part of a ticket. The topic id is in the shard's checkpoint, too, so its file need not be synced. */
    void addCreation(SyncTicket ticket, LogDirectory home) {
        ticket.directory(home, directory());
        ticket.directory(home, home.path());
    }

    /** Blocks until it is on disk that the log is about to be cut; see {@link TruncationNote}. */
    void noteTruncation(TruncationNote note) {
        DurableFile.write(disk, file(TruncationNote.FILE), note.encode());
    }

    void forgetTruncation() {
        disk.delete(file(TruncationNote.FILE));
    }

    /** Where a producer snapshot is to be written. */
    Path snapshot(long offset) {
        snapshots().add(offset);
        return snapshotFile(offset);
    }

    /** Looked for once: a log may have ten thousand segments, and writes a snapshot with each. */
    private TreeSet<Long> snapshots() {
        TreeSet<Long> known = snapshots;
        if (known == null) {
            known = new TreeSet<>();
            for (long offset : new SegmentListing(disk, directory()).offsets(SegmentFiles.PRODUCER_SNAPSHOT)) {
                known.add(offset);
            }
            snapshots = known;
        }
        return known;
    }

    private Path snapshotFile(long offset) {
        return file(SegmentFiles.name(offset, SegmentFiles.PRODUCER_SNAPSHOT));
    }

    /** Writes a producer snapshot without syncing it. */
    void writeSnapshot(long offset, byte[] content) {
        try (DiskFile file = disk.open(snapshot(offset), OpenMode.TRUNCATE)) {
            file.write(ByteBuffer.wrap(content), 0);
        }
    }

    /** Removes one that a ticket has written, maybe after it was removed here. */
    void removeSnapshot(long offset) {
        snapshots().remove(offset);
        disk.delete(snapshotFile(offset));
    }

    /** Removes the producer snapshots whose offsets match; they are derived. */
    void removeSnapshots(LongPredicate which) {
        snapshots().removeIf(offset -> {
            boolean goes = which.test(offset);
            if (goes) {
                disk.delete(snapshotFile(offset));
            }
            return goes;
        });
    }

    /** Removes the files about producers and epochs. They can be rebuilt from the batches or the shard's checkpoint. */
    void removeDerived() {
        snapshots = null; // a ticket of a log that was here before may have written one
        removeSnapshots(any -> true);
        disk.delete(file(LogLoader.LEADER_EPOCHS));
    }

    /** Leaves only the latest snapshots. */
    void removeOldSnapshots() {
        while (snapshots().size() > SNAPSHOTS_KEPT + 1) {
            disk.delete(snapshotFile(snapshots().removeFirst()));
        }
    }

    /**
     * Renames the directory out of the way.
     *
     * @param retired receives the files and then the directory, if its name marks it for removal
     */
    void moveTo(Path target, Consumer<Path> retired) {
        disk.rename(directory(), target);
        aside = target;
        if (target.getFileName().toString().endsWith(LogDirectories.DELETE_SUFFIX)) {
            retire(disk, target, retired);
        }
    }

    static void retire(Disk disk, Path directory, Consumer<Path> retired) {
        disk.list(directory).forEach(name -> retired.accept(directory.resolve(name)));
        retired.accept(directory);
    }
}
