// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.log.recovery.DurableFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The files that one group commit must sync. The shard passes the ticket to a sync thread, which calls {@link #sync},
 * and reports the outcome to {@link ShardLog#onSynced} or {@link ShardLog#onSyncFailed}.
 *
 * <p>At most one foreground ticket is in flight. Writes made meanwhile go into the next one, which
 * {@link ShardLog#endTurn} returns once the outcome is reported.
 *
 * <p>A ticket syncs the data first, then the small files that describe the data, and the directories last.
 */
public final class SyncTicket {

    /** Where a sync makes a log's batches durable: in its segments or in the journal. */
    enum Place {
        SEGMENTS,
        JOURNAL
    }

    /**
     * The offset up to which this ticket makes a log durable, unless the log is truncated meanwhile.
     *
     * @param writesEpochs true if the ticket also writes the log's leader epoch file
     */
    record Promise(PartitionLog log, Place place, long endOffset, int truncations, boolean writesEpochs) {}

    /**
     * Runs tasks, in parallel where possible, and waits for all of them. Parallel syncs are several times cheaper,
     * because the file system and the device merge them into one flush.
     */
    public interface Spread {

        /** Runs the tasks sequentially. */
        Spread NONE = pieces -> pieces.forEach(Runnable::run);

        void run(List<Runnable> pieces);

        /**
         * Tries to make the files durable with one sync of their whole file system, if that is safe and faster.
         *
         * @return false if it did nothing, so that each file must be synced separately
         * @throws StorageException if the sync failed
         */
        default boolean syncTogether(Path directory, List<DiskFile> files) {
            return false;
        }

        /**
         * Like {@link #run}, for the syncs of individual files after {@link #syncTogether} has returned false. An
         * implementation can time them, to compare the two methods.
         */
        default void syncSingly(List<Runnable> pieces) {
            run(pieces);
        }
    }

    /** The maximum number of parallel tasks per ticket. More than four gained little on the measured disks. */
    public static final int PIECES = 4;

    /**
     * The minimum number of files for which a sync of the whole file system is tried. It takes two system calls itself,
     * so it cannot pay for fewer.
     */
    private static final int MIN_FILES_TO_SYNC_TOGETHER = 3;

    private record Step(LogDirectory directory, Runnable work) {}

    private record Work(LogDirectory directory, Runnable work, Runnable done) {}

    /**
     * A small file that the sync thread writes atomically.
     *
     * @param replaced files to delete once the new file is durable
     * @param onlyIfRoom true if a full disk skips the write, instead of taking the log directory offline
     * @param isTaken set by the sync thread to start the write, or by the shard thread to cancel it, whichever comes
     *     first
     */
    private record Write(
            LogDirectory directory,
            Path file,
            byte[] content,
            List<Path> replaced,
            boolean onlyIfRoom,
            AtomicBoolean isTaken) {}

    private final Disk disk;
    private final List<Promise> promises = new ArrayList<>();
    private final Map<LogDirectory, List<SharedFile>> files = new LinkedHashMap<>();
    private final Map<LogDirectory, Set<Path>> directories = new LinkedHashMap<>();
    private final List<Write> writes = new ArrayList<>();
    private final List<Work> works = new ArrayList<>(0);
    // The following fields need no synchronization. The sync threads write them, and the shard thread reads them only
    // after the ticket has been handed back.
    private final Map<LogDirectory, StorageException> failed = new LinkedHashMap<>();
    private boolean lackedRoom;

    /** For each log directory in which a sync of the whole file system was tried, whether it was done. */
    private final Map<LogDirectory, Boolean> together = new ConcurrentHashMap<>();

    SyncTicket(Disk disk) {
        this.disk = disk;
    }

    /** Returns true if there is nothing to sync. The caller then need not call {@link #sync} or report an outcome. */
    public boolean isEmpty() {
        return works.isEmpty() && promises.isEmpty() && files.isEmpty() && directories.isEmpty() && writes.isEmpty();
    }

    /** Returns true if the ticket only syncs a single file. */
    public boolean isOneFile() {
        return works.isEmpty()
                && writes.isEmpty()
                && directories.isEmpty()
                && files.size() == 1
                && files.values().iterator().next().size() == 1;
    }

    /** Returns the number of files to sync, as a rough measure of cost. */
    public int fileCount() {
        int count = writes.size();
        for (List<SharedFile> shared : files.values()) {
            count += shared.size();
        }
        return count;
    }

    /** Returns the logs whose durable end offset this sync advances. */
    public List<PartitionLog> logs() {
        return promises.stream().map(Promise::log).toList();
    }

    void promise(PartitionLog log, Place place, long endOffset, int truncations, boolean writesEpochs) {
        promises.add(new Promise(log, place, endOffset, truncations, writesEpochs));
    }

    /** Adds a task for the sync thread. The shard thread runs {@code done} after it succeeded. */
    void work(LogDirectory directory, Runnable work, Runnable done) {
        works.add(new Work(directory, work, done));
    }

    /** Runs the completion callbacks on the shard thread, after a successful sync. */
    void finishWork() {
        works.forEach(work -> work.done.run());
    }

    /** Tells each log directory whether {@code syncfs} was used. With it, syncing many segments is cheaper. */
    void reportSyncMethod() {
        together.forEach(LogDirectory::syncsTogether);
    }

    List<SharedFile> files(LogDirectory directory) {
        return files.computeIfAbsent(directory, key -> new ArrayList<>());
    }

    void directory(LogDirectory directory, Path path) {
        directories.computeIfAbsent(directory, key -> new LinkedHashSet<>()).add(path);
    }

    /**
     * Writes a small file atomically, and then deletes the {@code replaced} files.
     *
     * @param onlyIfRoom whether a full disk may skip the write; {@link #lackedRoom} reports that
     */
    void write(LogDirectory directory, Path file, byte[] content, List<Path> replaced, boolean onlyIfRoom) {
        writes.add(new Write(directory, file, content, replaced, onlyIfRoom, new AtomicBoolean()));
    }

    /**
     * Cancels the pending file writes in a deleted log's directory, because a new log may reuse that path. The shard
     * thread may call this while the sync is in flight.
     *
     * @return false if a write has already started, and may still create its file
     */
    boolean cancelWrites(Path in) {
        boolean isOff = true;
        for (Write write : writes) {
            if (in.equals(write.file.getParent())) {
                isOff &= write.isTaken.compareAndSet(false, true);
            }
        }
        return isOff;
    }

    /** Returns true if an optional write, such as a periodic checkpoint, was skipped because the disk was full. */
    boolean lackedRoom() {
        return lackedRoom;
    }

    List<Promise> promises() {
        return promises;
    }

    /** Returns the log directories that could not be synced. */
    Map<LogDirectory, StorageException> failed() {
        return failed;
    }

    /**
     * Syncs all files, blocking the caller. Call it once, from any thread. If one log directory fails, the others are
     * still synced.
     *
     * @throws StorageException if a log directory failed; the sync must not be retried
     */
    public void sync() {
        sync(Spread.NONE);
    }

    /** Like {@link #sync()}, but uses {@code spread} to sync files in parallel. */
    public void sync(Spread spread) {
        List<Step> tasks = new ArrayList<>();
        for (Work work : works) {
            tasks.add(new Step(work.directory, work.work));
        }
        run(tasks, spread);
        syncFiles(spread);
        List<Step> smallFiles = new ArrayList<>();
        for (Write write : writes) {
            smallFiles.add(new Step(write.directory, () -> writeUnlessGone(write)));
        }
        run(smallFiles, spread);
        List<Step> names = new ArrayList<>();
        directories.forEach((directory, paths) ->
                paths.forEach(path -> names.add(new Step(directory, () -> syncUnlessGone(path)))));
        run(names, spread);
        StorageException first = firstFailure();
        if (first != null) {
            throw first;
        }
    }

    private void syncFiles(Spread spread) {
        List<Step> attempts = new ArrayList<>();
        files.forEach((directory, shared) -> {
            // Try one sync of the whole file system instead of one per file. Do not if the journaled logs outnumber
            // these files: it would also flush their segments, which is the cost that the journal exists to avoid.
            if (shared.size() >= MIN_FILES_TO_SYNC_TOGETHER && shared.size() >= journaledLogs()) {
                List<DiskFile> group = shared.stream().map(SharedFile::file).toList();
                attempts.add(new Step(
                        directory, () -> together.put(directory, spread.syncTogether(directory.path(), group))));
            }
        });
        run(attempts, spread);
        List<Step> singly = new ArrayList<>();
        files.forEach((directory, shared) -> {
            if (!together.getOrDefault(directory, false)) {
                shared.forEach(
                        file -> singly.add(new Step(directory, () -> file.file().sync())));
            }
        });
        run(singly, together.containsValue(false) ? spread::syncSingly : spread);
    }

    private long journaledLogs() {
        return promises.stream()
                .filter(promise -> promise.place == Place.JOURNAL)
                .count();
    }

    /** Releases the files, whether or not the sync succeeded. */
    void release() {
        files.values().forEach(shared -> shared.forEach(SharedFile::release));
        files.clear();
    }

    private @Nullable StorageException firstFailure() {
        return failed.isEmpty() ? null : failed.values().iterator().next();
    }

    private void run(List<Step> steps, Spread spread) {
        if (steps.isEmpty()) {
            return;
        }
        int count = Math.min(PIECES, steps.size());
        List<Map<LogDirectory, StorageException>> failures = new ArrayList<>(count);
        List<Runnable> pieces = new ArrayList<>(count);
        for (int piece = 0; piece < count; piece++) {
            Map<LogDirectory, StorageException> own = new LinkedHashMap<>();
            int first = piece;
            failures.add(own);
            pieces.add(() -> {
                for (int at = first; at < steps.size(); at += count) {
                    attempt(steps.get(at), own);
                }
            });
        }
        (count == 1 ? Spread.NONE : spread).run(pieces); // a single task runs on this thread
        failures.forEach(own -> own.forEach(failed::putIfAbsent));
    }

    private void attempt(Step step, Map<LogDirectory, StorageException> failures) {
        if (failed.containsKey(step.directory) || failures.containsKey(step.directory)) {
            return;
        }
        try {
            step.work.run();
        } catch (StorageException e) {
            failures.put(step.directory, e);
        }
    }

    /** Writes a file, unless its partition was deleted while the ticket was in flight. */
    private void writeUnlessGone(Write write) {
        try {
            if (write.isTaken.compareAndSet(false, true)) {
                DurableFile.write(disk, write.file, write.content);
                write.replaced.forEach(disk::delete);
            }
        } catch (StorageException e) {
            if (e.kind() == Kind.NO_SPACE && write.onlyIfRoom) {
                lackedRoom = true;
            } else {
                throwUnlessGone(e);
            }
        }
    }

    private void syncUnlessGone(Path path) {
        try {
            disk.syncDirectory(path);
        } catch (StorageException e) {
            throwUnlessGone(e);
        }
    }

    private static void throwUnlessGone(StorageException e) {
        if (e.kind() != Kind.NOT_FOUND) {
            throw e;
        }
    }
}
