// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.Disk.OpenMode;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.OwnFiles;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.recovery.LogLoader;
import io.tailrace.log.recovery.PartitionMetadata;
import io.tailrace.log.recovery.TruncationNote;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.log.segment.SegmentListing;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Manages a partition's directory and its files other than segments. */
final class LogFiles {

    /**
     * The number of older producer snapshots to keep besides the newest, which may not be synced yet.
     * Recovery falls back to them if a later one is invalid.
     */
    private static final int SNAPSHOTS_KEPT = 3;

    private final Disk disk;
    private final Path logDir;
    private final TopicPartition partition;

    /** The current path of the log's directory if it was renamed, as for deletion; otherwise null. */
    private @Nullable Path aside;

    /** The offsets of the producer snapshot files that may exist. Null until the directory has been listed. */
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

    /** Drops the cached list of producer snapshots when the log is unloaded. */
    void rest() {
        snapshots = null;
    }

    Path file(String name) {
        return directory().resolve(name);
    }

    /**
     * Frees the directory's name for a new log. It removes only what a failed creation leaves: an empty directory, or one
     * with nothing but a topic id file that names no other topic.
     *
     * @throws StorageException if anything else has the name, such as the log of {@code Orders} for {@code orders} on a
     *     file system that ignores case
     */
    void claim(Uuid topicId) {
        Path directory = directory();
        if (!disk.exists(directory)) {
            return;
        }
        boolean isUnused = OwnFiles.LOG.isOwn(disk, directory)
                && disk.list(directory).stream().allMatch(PartitionMetadata.FILE::equals)
                && readTopicId().orElse(topicId).equals(topicId);
        if (!isUnused) {
            String name = partition.toString();
            String other = disk.list(logDir).stream()
                    .filter(name::equalsIgnoreCase)
                    .findFirst()
                    .orElse(name);
            throw new StorageException(
                    Kind.IO,
                    "cannot create the log of " + partition + ", because " + logDir.resolve(other) + " exists"
                            + (other.equals(name)
                                    ? " and is not its log; move that out of the log directory"
                                    : " and the file system ignores case; delete one of the two topics"));
        }
        retire(disk, directory, disk::delete);
    }

    private Optional<Uuid> readTopicId() {
        return DurableFile.read(disk, file(PartitionMetadata.FILE)).flatMap(PartitionMetadata::decode);
    }

    /**
     * Creates the log's directory and its topic id file, without syncing them. {@link #addCreation} makes the directory
     * durable later.
     */
    void create(Uuid topicId) {
        disk.createDirectories(directory());
        try (DiskFile metadata = disk.open(file(PartitionMetadata.FILE), OpenMode.TRUNCATE)) {
            metadata.write(ByteBuffer.wrap(PartitionMetadata.encode(topicId)), 0);
        }
    }

    /** Rewrites the topic id file if it is missing, torn or damaged. */
    void restoreTopicId(Uuid topicId) {
        if (!readTopicId().equals(Optional.of(topicId))) {
            create(topicId);
        }
    }

    /**
     * Like {@link #create}, but blocks until the directory and its topic id are durable. Use it when a checkpoint may
     * still list a deleted log with the same name. Otherwise, after a crash, recovery could apply that stale entry to
     * the new log.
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
     * Adds a new log's directory and its parent to the next sync. The topic id file is not synced, because the shard's
     * checkpoint has the id too.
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

    /**
     * Returns the offsets of the producer snapshots. The directory is listed only once, because it may have ten
     * thousand segments, and each segment roll writes a snapshot.
     */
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

    /** Returns true if a producer snapshot lies in this range, including both ends. */
    boolean hasSnapshotBetween(long from, long to) {
        Long found = snapshots().ceiling(from);
        return found != null && found <= to;
    }

    private Path snapshotFile(long offset) {
        return file(SegmentFiles.name(offset, SegmentFiles.PRODUCER_SNAPSHOT));
    }

    /** Writes a producer snapshot without syncing it. */
    void writeSnapshot(long offset, byte[] content) {
        snapshots().add(offset);
        try (DiskFile file = disk.open(snapshotFile(offset), OpenMode.TRUNCATE)) {
            file.write(ByteBuffer.wrap(content), 0);
        }
    }

    /**
     * Returns a task that syncs a producer snapshot, on any thread. It skips a snapshot that was deleted meanwhile, or for
     * which the disk has no space.
     */
    Runnable snapshotSync(long offset) {
        Path path = snapshotFile(offset);
        return () -> {
            try (DiskFile file = disk.open(path, OpenMode.WRITE)) {
                file.sync();
            } catch (StorageException e) {
                if (e.kind() != Kind.NOT_FOUND && e.kind() != Kind.NO_SPACE) {
                    throw e;
                }
            }
        };
    }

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

    /**
     * Deletes the producer snapshots and the leader epoch file. Both can be rebuilt from the batches or from the
     * shard's checkpoint.
     */
    void removeDerived() {
        removeSnapshots(any -> true);
        disk.delete(file(LogLoader.LEADER_EPOCHS));
    }

    /** Deletes all but the most recent producer snapshots. */
    void removeOldSnapshots() {
        while (snapshots().size() > SNAPSHOTS_KEPT + 1) {
            disk.delete(snapshotFile(snapshots().removeFirst()));
        }
    }

    /**
     * Renames the log's directory, so that the partition's name becomes free.
     *
     * @param retired if the new name marks the directory for deletion, receives its files and then the directory itself
     */
    void moveTo(Path target, Consumer<Path> retired) {
        disk.rename(directory(), target);
        aside = target;
        if (target.getFileName().toString().endsWith(LogDirectories.DELETE_SUFFIX)) {
            retire(disk, target, retired);
        }
    }

    static void retire(Disk disk, Path directory, Consumer<Path> retired) {
        OwnFiles.LOG.removable(disk, directory).forEach(retired);
    }
}
