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
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Moves logs of a shard to another log directory of the node. They move one after the other, and stay in use:
 *
 * <pre>{@code
 * moves.want(partition, directory);
 * moves.store();                                 // before the response
 * CopyTicket piece = moves.next(maxBytes);       // as long as it is not empty
 * copyThread: piece.copy();                      // blocking, off the shard's thread
 * moves.copied(piece);                           // back on it
 * shard.endTurn(now);                            // goes on in the copy, once little is left
 * }</pre>
 *
 * <p>From {@link #store} on, the target directory has a directory for the copy, which is empty while the move waits for its turn. The next start finds
 * these directories, and begins all unfinished moves again.
 */
public final class LogMoves {

    /**
     * A move under way.
     *
     * @param bytes of records that are copied
     * @param offsetLag how many offsets the copy lacks
     */
    public record Future(PartitionLog log, Path directory, long bytes, long offsetLag) {}

    /** @param fault why the log stays where it is; null if it has moved */
    public record Ended(TopicPartition partition, Path directory, @Nullable StorageException fault) {}

    /**
     * Where a log is to be.
     *
     * @param copy the directory of its copy; null if the log does not exist yet
     */
    private record Request(LogDirectory target, @Nullable Path copy) {}

    private final ShardState state;
    private final List<LogDirectory> homes;
    private final Map<TopicPartition, PartitionLog> logs;
    private final Disk disk;

    private final Map<TopicPartition, Request> wanted = new LinkedHashMap<>();

    /** Log directories with changes that {@link #store} syncs. */
    private final Set<LogDirectory> unsynced = new LinkedHashSet<>(0);

    private final List<Ended> ended = new ArrayList<>(0);
    private @Nullable LogMove move;
    private @Nullable CopyTicket out;
    private boolean isAlmostThere;

    /** The move that the ticket was for, if it has been cancelled since. */
    private @Nullable LogMove cancelled;

    /** @param logs those of the shard, as they come and go */
    LogMoves(ShardState state, List<LogDirectory> homes, Map<TopicPartition, PartitionLog> logs) {
        this.state = state;
        this.homes = homes;
        this.logs = logs;
        this.disk = state.bench().disk();
    }

    /** A name for a directory that only waits for its removal. */
    static Path aside(TopicPartition partition, Path home, ShardState state) {
        return home.resolve(partition + "." + state.uniqueName() + LogDirectories.DELETE_SUFFIX);
    }

    /** Continues the moves of the last process. A copy of a log that may be in an unreadable directory stays as it is. */
    void resume(List<LogDirectories.Listing> listings, Predicate<TopicPartition> owns) {
        boolean isWhole = listings.stream().allMatch(listing -> listing.fault() == null);
        for (int i = 0; i < homes.size(); i++) {
            LogDirectory home = homes.get(i);
            listings.get(i).partitions().stream()
                    .map(LogDirectories.Found::partition)
                    .filter(partition -> owns.test(partition) && !logs.containsKey(partition))
                    .forEach(torn ->
                            wanted.put(torn, new Request(home, null))); // the same directory when it is created again
            for (String name : listings.get(i).futures()) {
                TopicPartition partition = FutureLogs.partition(name).orElseThrow();
                PartitionLog log = logs.get(partition);
                if (!owns.test(partition) || (log == null && !isWhole)) {
                    continue;
                }
                Path copy = home.path().resolve(name);
                if (log == null || log.home().equals(home) || wanted.containsKey(partition)) {
                    retire(home, partition, copy);
                } else {
                    wanted.put(partition, new Request(home, emptied(home, partition, copy)));
                }
            }
        }
    }

    /** An empty directory in place of a copy that was begun. It is on disk before the old one goes, so that no crash loses the move. */
    private Path emptied(LogDirectory home, TopicPartition partition, Path copy) {
        try {
            if (disk.list(copy).isEmpty()) {
                return copy;
            }
            Path empty = createCopy(home, partition);
            disk.syncDirectory(home.path());
            retire(home, partition, copy);
            return empty;
        } catch (StorageException noRoom) {
            return copy; // the move writes over its files
        }
    }

    private Path createCopy(LogDirectory home, TopicPartition partition) {
        Path copy = home.path().resolve(FutureLogs.name(partition, state.uniqueName()));
        disk.createDirectories(copy);
        unsynced.add(home);
        return copy;
    }

    private void retire(LogDirectory home, TopicPartition partition, Path copy) {
        Path aside = aside(partition, home.path(), state);
        try {
            disk.rename(copy, aside);
            LogFiles.retire(disk, aside, this::remove);
        } catch (StorageException e) {
            if (e.kind() != Kind.NOT_FOUND) {
                home.fail(e);
            }
        }
    }

    private void remove(Path path) {
        state.removals().add(path, state.nowMs());
    }

    /**
     * Requests that a log moves to that log directory, and no longer to another. One that does not exist yet will be created there.
     *
     * @return false if there is no such log directory
     * @throws StorageException if that directory is offline or full, or the log is offline
     */
    public boolean want(TopicPartition partition, Path directory) {
        LogDirectory home = homes.stream()
                .filter(it -> absolute(it.path()).equals(absolute(directory)))
                .findFirst()
                .orElse(null);
        if (home == null) {
            return false;
        }
        StorageException fault = home.fault();
        PartitionLog log = logs.get(partition);
        if (fault == null && log != null) {
            fault = log.fault();
        }
        if (fault != null) {
            throw fault;
        }
        Request known = wanted.get(partition);
        if (known == null || !known.target().equals(home)) {
            boolean moves = log != null && !log.home().equals(home);
            Path copy =
                    moves ? createCopy(home, partition) : null; // before the old one goes: a crash leaves one at least
            cancel(partition);
            if (moves || log == null) {
                wanted.put(partition, new Request(home, copy));
            }
        }
        return true;
    }

    /**
     * Blocks until all requests are on disk. A request may be answered after that.
     *
     * @throws StorageException if a log directory failed; it is offline now
     */
    public void store() {
        for (Iterator<LogDirectory> changed = unsynced.iterator(); changed.hasNext(); changed.remove()) {
            LogDirectory home = changed.next();
            if (home.fault() == null) {
                try {
                    disk.syncDirectory(home.path());
                } catch (StorageException e) {
                    home.fail(e);
                    throw e;
                }
            }
        }
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    /** The log stays where it is. */
    void cancel(TopicPartition partition) {
        Request request = wanted.remove(partition);
        LogMove current = move;
        if (current != null && current.log().topicPartition().equals(partition)) {
            move = null;
            if (out == null) {
                discard(current);
            } else {
                cancelled = current;
            }
        } else if (request != null && request.copy() != null && request.target().fault() == null) {
            retire(request.target(), partition, request.copy());
            unsynced.add(request.target());
        }
    }

    /** Where a new log is to be created. */
    LogDirectory homeOfNew(TopicPartition partition) {
        Request request = wanted.remove(partition);
        if (request == null || request.target().fault() != null) {
            return LogDirectory.roomiest(homes);
        }
        unsynced.add(request.target());
        return request.target();
    }

    /** The moves under way, and those that wait for their turn. */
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

    /** The moves that have ended since the last call. */
    public List<Ended> takeEnded() {
        List<Ended> taken = List.copyOf(ended);
        ended.clear();
        return taken;
    }

    /** Whether nothing is left to be copied but what {@link ShardLog#endTurn} copies itself. */
    public boolean isAlmostThere() {
        return move != null && isAlmostThere;
    }

    /** The next piece to copy; empty while there is none, or one is out. */
    public CopyTicket next(long maxBytes) {
        if (out == null && (move != null || begin())) {
            LogMove current = Objects.requireNonNull(move);
            try {
                isAlmostThere = current.isAlmostThere();
                if (!isAlmostThere) {
                    CopyTicket ticket = current.next(maxBytes);
                    out = ticket.isEmpty() ? null : ticket;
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

    /** The piece has come back. */
    public void copied(CopyTicket ticket) {
        out = null;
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
     * Switches to the copy if it is almost complete. Call this at the end of a turn, while no sync of appends is in progress.
     *
     * @param failures receives the log if it goes offline
     */
    void finish(List<LogFailure> failures) {
        LogMove current = move;
        if (current == null
                || out != null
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

    /** A failed write takes its log directory along; a full disk does not. */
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

    /** Removes the copy, and does not take the move up again after a crash. */
    private void discard(LogMove given) {
        given.log().state().cleaning().resume();
        LogDirectory home = given.target();
        if (home.fault() != null) {
            return;
        }
        retire(home, given.log().topicPartition(), given.copy());
        try {
            disk.syncDirectory(home.path());
        } catch (StorageException e) {
            home.fail(e);
        }
    }
}
