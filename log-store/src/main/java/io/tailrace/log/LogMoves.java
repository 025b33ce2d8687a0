// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Moves logs of a shard to another log directory of the node. They move one after the other, and stay in use:
 *
 * <pre>{@code
 * moves.want(partition, directory);
 * moves.store();                                 // before the response
 * CopyTicket piece = moves.next(maxBytes);       // repeat until it is empty
 * copyThread: piece.copy();                      // blocking, off the shard's thread
 * moves.copied(piece);                           // back on the shard's thread
 * shard.endTurn(now);                            // switches the log to its copy, once little is left
 * }</pre>
 *
 * <p>From {@link #store} on, the target directory has a directory for the copy, which is empty while the move waits for
 * its turn. The next start finds these directories, and begins all unfinished moves again.
 */
public final class LogMoves {

    /**
     * A move in progress.
     *
     * @param bytes the number of segment bytes copied
     * @param offsetLag how many offsets the copy is behind
     */
    public record Future(PartitionLog log, Path directory, long bytes, long offsetLag) {}

    /**
     * The outcome of a log's move to another log directory.
     *
     * @param fault the reason why the move failed, or null if it succeeded
     */
    public record Ended(TopicPartition partition, Path directory, @Nullable StorageException fault) {}

    /**
     * The log directory in which a log is requested to be.
     *
     * @param copy the directory into which the log is copied, or null if the log does not exist yet
     */
    private record Request(LogDirectory target, @Nullable Path copy) {}

    private final ShardState state;
    private final List<LogDirectory> logDirs;
    private final Map<TopicPartition, PartitionLog> logs;
    private final Disk disk;

    private final Map<TopicPartition, Request> wanted = new LinkedHashMap<>();

    /** The log directories in which a move's directory was created or removed, and which {@link #store} must sync. */
    private final Set<LogDirectory> unsynced = new LinkedHashSet<>(0);

    private final List<Ended> ended = new ArrayList<>(0);
    private @Nullable LogMove move;
    private @Nullable CopyTicket inFlight;
    private boolean isAlmostThere;

    /**
     * A move that was cancelled while another thread was copying a chunk. Its files are removed when that thread is
     * done.
     */
    private @Nullable LogMove cancelled;

    /** @param logs a live view of the shard's logs */
    LogMoves(ShardState state, List<LogDirectory> logDirs, Map<TopicPartition, PartitionLog> logs) {
        this.state = state;
        this.logDirs = logDirs;
        this.logs = logs;
        this.disk = state.resources().disk();
    }

    /** Returns a unique path for a directory that is scheduled for deletion. */
    static Path aside(TopicPartition partition, Path logDir, ShardState state) {
        return logDir.resolve(partition + "." + state.uniqueName() + LogDirectories.DELETE_SUFFIX);
    }

    /**
     * Resumes the moves that the previous process has left unfinished. A copy is left untouched if its original log may
     * be in an unreadable log directory.
     */
    void resume(List<LogDirectories.Listing> listings, Predicate<TopicPartition> owns) {
        boolean isWhole = listings.stream().allMatch(listing -> listing.fault() == null);
        for (int i = 0; i < logDirs.size(); i++) {
            LogDirectory logDir = logDirs.get(i);
            LogDirectories.Listing listing = listings.get(i);
            Stream<TopicPartition> empty = listing.foreign().stream()
                    .flatMap(name -> LogDirectories.partition(name).stream())
                    .filter(owns)
                    .filter(it ->
                            disk.list(logDir.path().resolve(it.toString())).isEmpty());
            Stream.concat(listing.partitions().stream().map(LogDirectories.Found::partition), empty)
                    .filter(partition -> owns.test(partition) && !logs.containsKey(partition))
                    .forEach(torn -> wanted.put(
                            // a log whose creation was interrupted must be created again in the same log directory
                            torn, new Request(logDir, null)));
            for (String name : listing.futures()) {
                TopicPartition partition = FutureLogs.partition(name).orElseThrow();
                PartitionLog log = logs.get(partition);
                if (!owns.test(partition) || (log == null && !isWhole)) {
                    continue;
                }
                Path copy = logDir.path().resolve(name);
                if (log == null || log.logDir().equals(logDir) || wanted.containsKey(partition)) {
                    retire(logDir, partition, copy);
                } else {
                    wanted.put(partition, new Request(logDir, emptied(logDir, partition, copy)));
                }
            }
        }
    }

    /**
     * Discards a partial copy, and returns an empty directory in which the move starts over. The new directory is made
     * durable first, because its existence is the only record of the move.
     */
    private Path emptied(LogDirectory logDir, TopicPartition partition, Path copy) {
        try {
            if (disk.list(copy).isEmpty()) {
                return copy;
            }
            Path empty = createCopy(logDir, partition);
            disk.syncDirectory(logDir.path());
            retire(logDir, partition, copy);
            return empty;
        } catch (StorageException noRoom) {
            return copy; // keep the partial copy; the move overwrites its files
        }
    }

    private Path createCopy(LogDirectory logDir, TopicPartition partition) {
        Path copy = logDir.path().resolve(FutureLogs.name(partition, state.uniqueName()));
        disk.createDirectories(copy);
        unsynced.add(logDir);
        return copy;
    }

    private void retire(LogDirectory logDir, TopicPartition partition, Path copy) {
        Path aside = aside(partition, logDir.path(), state);
        try {
            disk.rename(copy, aside);
            LogFiles.retire(disk, aside, this::remove);
        } catch (StorageException e) {
            if (e.kind() != Kind.NOT_FOUND) {
                logDir.fail(e);
            }
        }
    }

    private void remove(Path path) {
        state.removals().add(path, state.nowMs());
    }

    /**
     * Requests a move to the given log directory, replacing any earlier request. A log that does not exist yet will be
     * created there.
     *
     * @return false if there is no such log directory
     * @throws StorageException if that directory is offline or full, or the log is offline
     */
    public boolean want(TopicPartition partition, Path directory) {
        LogDirectory logDir = logDirs.stream()
                .filter(it -> absolute(it.path()).equals(absolute(directory)))
                .findFirst()
                .orElse(null);
        if (logDir == null) {
            return false;
        }
        StorageException fault = logDir.fault();
        PartitionLog log = logs.get(partition);
        if (fault == null && log != null) {
            fault = log.fault();
        }
        if (fault != null) {
            throw fault;
        }
        Request known = wanted.get(partition);
        if (known == null || !known.target().equals(logDir)) {
            boolean moves = log != null && !log.logDir().equals(logDir);
            Path copy = moves
                    ? createCopy(logDir, partition)
                    // Create the new target directory before cancelling an earlier move, so that after a crash at least
                    // one of the two moves resumes.
                    : null;
            cancel(partition);
            if (moves || log == null) {
                wanted.put(partition, new Request(logDir, copy));
            }
        }
        return true;
    }

    /**
     * Blocks until all requested moves are durable. Call it before responding to the client.
     *
     * @throws StorageException if a log directory failed; it is offline now
     */
    public void store() {
        for (Iterator<LogDirectory> changed = unsynced.iterator(); changed.hasNext(); changed.remove()) {
            LogDirectory logDir = changed.next();
            if (logDir.fault() == null) {
                try {
                    disk.syncDirectory(logDir.path());
                } catch (StorageException e) {
                    logDir.fail(e);
                    throw e;
                }
            }
        }
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    /** Cancels the partition's move, if any. */
    void cancel(TopicPartition partition) {
        Request request = wanted.remove(partition);
        LogMove current = move;
        if (current != null && current.log().topicPartition().equals(partition)) {
            move = null;
            if (inFlight == null) {
                discard(current);
            } else {
                cancelled = current;
            }
        } else if (request != null && request.copy() != null && request.target().fault() == null) {
            retire(request.target(), partition, request.copy());
            unsynced.add(request.target());
        }
    }

    /** Chooses the log directory for a new log. */
    LogDirectory logDirForNewLog(TopicPartition partition) {
        Request request = wanted.remove(partition);
        if (request == null || request.target().fault() != null) {
            return LogDirectory.leastLoaded(logDirs);
        }
        unsynced.add(request.target());
        return request.target();
    }

    /** Returns the moves between log directories that are running or queued. */
    public List<Future> underWay() {
        List<Future> all = new ArrayList<>(0);
        LogMove current = move;
        wanted.forEach((partition, request) -> {
            Path target = request.target().path();
            PartitionLog log = logs.get(partition);
            if (log != null && log.isOnline()) {
                all.add(
                        current != null && current.log().equals(log)
                                ? new Future(log, target, current.bytes(), current.offsetLag())
                                : new Future(log, target, 0, log.logEndOffset() - log.logStartOffset()));
            }
        });
        return all;
    }

    /** Returns the moves that have finished or failed since the last call. */
    public List<Ended> takeEnded() {
        List<Ended> taken = List.copyOf(ended);
        ended.clear();
        return taken;
    }

    /** Returns true if so little of the current move is left that {@link ShardLog#endTurn} will finish it. */
    public boolean isAlmostThere() {
        return move != null && isAlmostThere;
    }

    /** Returns the next chunk to copy. It is empty if there is no work or a chunk is in flight. */
    public CopyTicket next(long maxBytes) {
        if (inFlight == null && (move != null || begin())) {
            LogMove current = Objects.requireNonNull(move);
            try {
                isAlmostThere = current.isAlmostThere();
                if (!isAlmostThere) {
                    CopyTicket ticket = current.next(maxBytes);
                    inFlight = ticket.isEmpty() ? null : ticket;
                    return ticket;
                }
            } catch (StorageException e) {
                giveUp(current, e);
            }
        }
        return new CopyTicket(disk, Path.of(""), Path.of(""), List.of(), 0);
    }

    private boolean begin() {
        for (Map.Entry<TopicPartition, Request> entry : List.copyOf(wanted.entrySet())) {
            PartitionLog log = logs.get(entry.getKey());
            Path copy = entry.getValue().copy();
            if (log != null && copy != null) {
                LogMove begun = new LogMove(log, entry.getValue().target(), copy);
                move = begun;
                try {
                    begun.begin();
                    return true;
                } catch (StorageException e) {
                    giveUp(begun, e);
                }
            }
        }
        return false;
    }

    /** Handles the result of copying a chunk that {@link #next} has returned. */
    public void copied(CopyTicket ticket) {
        inFlight = null;
        LogMove late = cancelled;
        LogMove current = move;
        if (late != null) {
            cancelled = null;
            discard(late);
        } else if (current != null && took(current, ticket)) {
            try {
                isAlmostThere = current.isAlmostThere();
            } catch (StorageException e) {
                giveUp(current, e); // the log went offline meanwhile
            }
        }
    }

    private boolean took(LogMove current, CopyTicket ticket) {
        StorageException fault = ticket.fault();
        if (fault == null) {
            current.took(ticket);
            return true;
        }
        if (ticket.isTargetAtFault()) {
            targetFailed(current, fault);
        } else {
            giveUp(current, fault);
        }
        return false;
    }

    /**
     * Finishes the current move if little is left: copies the rest, and switches the log to the copy. Call it after the
     * pending appends are written, and while no foreground sync is in flight.
     *
     * @param failures receives the log if it goes offline
     */
    void finish(List<LogFailure> failures) {
        LogMove current = move;
        if (current == null
                || inFlight != null
                || !isAlmostThere
                || current.log().tickets().isInBackground()) {
            return;
        }
        PartitionLog log = current.log();
        try {
            isAlmostThere = current.isAlmostThere();
            if (!isAlmostThere) {
                return;
            }
            CopyTicket rest = current.rest();
            rest.copy();
            if (!took(current, rest)) {
                return;
            }
        } catch (StorageException e) {
            giveUp(current, e);
            return;
        }
        try {
            current.complete();
        } catch (StorageException e) {
            targetFailed(current, e);
            return;
        }
        move = null;
        wanted.remove(log.topicPartition());
        try {
            log.moveTo(current.target(), current.copy(), aside(log.topicPartition(), log.logDirectory(), state));
            ended.add(new Ended(log.topicPartition(), current.target().path(), null));
        } catch (StorageException e) {
            failures.add(new LogFailure(log.topicPartition(), LogDirectory.offline(e)));
        }
    }

    /**
     * Aborts a move after a write to the target directory has failed. Unless the disk was merely full, that directory
     * goes offline too.
     */
    private void targetFailed(LogMove current, StorageException fault) {
        if (fault.kind() != Kind.NO_SPACE) {
            current.target().fail(fault);
        }
        giveUp(current, fault);
    }

    private void giveUp(LogMove current, StorageException fault) {
        TopicPartition partition = current.log().topicPartition();
        ended.add(new Ended(partition, current.target().path(), fault));
        cancel(partition);
    }

    /** Durably removes the copy, so that the move does not resume after a crash. */
    private void discard(LogMove given) {
        given.log().state().cleaning().resume();
        LogDirectory logDir = given.target();
        if (logDir.fault() != null) {
            return;
        }
        retire(logDir, given.log().topicPartition(), given.copy());
        try {
            disk.syncDirectory(logDir.path());
        } catch (StorageException e) {
            logDir.fail(e);
        }
    }
}
