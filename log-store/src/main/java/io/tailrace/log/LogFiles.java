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

/** Manages a partition's directory and its files other than segments. */
final class LogFiles {

    /** The number of producer snapshots to keep: the latest, a fallback, and one that a ticket may still be writing. */
    private static final int SNAPSHOTS_KEPT = 3;

    private final Disk disk;
    private final Path logDir;
    private final TopicPartition partition;

    /** The directory's path after a rename, or null while it has its partition's name. */
    private @Nullable Path aside;

    /** The offsets of the producer snapshots that may exist, or null until the directory is listed. */
    private @Nullable TreeSet<Long> snapshots;

    LogFiles(Disk disk, Path logDir, TopicPartition partition) {
        this.disk = disk;
        this.logDir = logDir;
        this.partition = partition;
    }

    /**
     * Returns the partition's directory. The path is not cached, because there may be tens of thousands of idle logs.
     */
    Path directory() {
        Path moved = aside;
        return moved == null ? logDir.resolve(partition.toString()) : moved;
    }

    /** Drops cached state when the log becomes idle. */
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

    /** Writes the topic id again if a crash has torn its file. */
    void restoreTopicId(Uuid topicId) {
        if (DurableFile.read(disk, file(PartitionMetadata.FILE))
                .flatMap(PartitionMetadata::decode)
                .isEmpty()) {
            create(topicId);
        }
    }

    /**
     * Like {@link #create}, but blocks until the directory and its topic id are durable. Use it when a checkpoint may
     * still list a deleted log of this name. After a crash, recovery would apply that entry to a half-created
     * directory, or to a new log of the same topic.
     *
     * @param note invalidates the deleted log's checkpoint entry
     * @param aside a temporary path for the directory, which is deleted at startup
     */
    void createDurably(Uuid topicId, TruncationNote note, Path aside) {
        disk.createDirectories(aside);
        DurableFile.write(disk, aside.resolve(TruncationNote.FILE), note.encode());
        DurableFile.write(disk, aside.resolve(PartitionMetadata.FILE), PartitionMetadata.encode(topicId));
        disk.rename(aside, directory());
    }

    /**
     * Adds the new directory to a ticket. The topic id's file needs no sync, because the id is also in the shard's
     * checkpoint.
     */
    void addCreation(SyncTicket ticket, LogDirectory logDir) {
        ticket.directory(logDir, directory());
        ticket.directory(logDir, logDir.path());
    }

    /** Durably records that the log is about to be truncated; see {@link TruncationNote}. */
    void noteTruncation(TruncationNote note) {
        DurableFile.write(disk, file(TruncationNote.FILE), note.encode());
    }

    void forgetTruncation() {
        disk.delete(file(TruncationNote.FILE));
    }

    /** Registers a producer snapshot and returns the path to write it to. */
    Path snapshot(long offset) {
        snapshots().add(offset);
        return snapshotFile(offset);
    }

    /** Lists the snapshots only once, because a log may have ten thousand segments and writes a snapshot with each. */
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

    /** Deletes a snapshot even if it is no longer registered, because a ticket may have written it late. */
    void removeSnapshot(long offset) {
        snapshots().remove(offset);
        disk.delete(snapshotFile(offset));
    }

    /** Deletes the producer snapshots whose offsets match. They can be rebuilt from the log. */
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
        snapshots = null; // list again: a ticket of a deleted log of this name may have written one
        removeSnapshots(any -> true);
        disk.delete(file(LogLoader.LEADER_EPOCHS));
    }

    /** Deletes all but the latest snapshots. */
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
