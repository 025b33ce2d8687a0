// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.SharedFile;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.disk.StorageException.Kind;
import io.tailrace.log.journal.Journal;
import io.tailrace.log.recovery.LogCheckpoint;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The logs of all partitions that one thread (a shard) owns. Every method is called from that thread.
 *
 * <p>Appends are grouped into turns. However many appends a turn has, it costs one system call per partition and one sync:
 *
 * <pre>{@code
 * AppendResult r = shard.partition(tp).append(batches, epoch, origin, terms, now);  // any number: staged
 * TurnEnd end = shard.endTurn(now);                // one gathering write per partition; failures are reported here
 * if (!end.ticket().isEmpty()) {
 *     syncThread: end.ticket().sync();             // blocking, off the shard's thread
 *     shard.onSynced(end.ticket());                // back on it: durableEndOffset() of its logs has moved
 *     // or shard.onSyncFailed(end.ticket(), error): its logs are offline
 *     shard.endTurn(now);                          // hands out the next ticket, if anything came meanwhile
 * }
 * }</pre>
 *
 * <p>An append counts when {@code durableEndOffset() >= result.endOffset()}, not before.
 *
 * <p>A write or sync that fails puts its whole log directory offline, and it is never tried again: after a failed sync the
 * kernel may drop the pages and call the next one a success (fsyncgate). A full disk is no such failure.
 */
public final class ShardLog implements AutoCloseable {

    /** A few unlinks of up to a gigabyte each; more would hold the shard up. */
    private static final int REMOVALS_PER_TICKET = 8;

    /** A request may load so many before {@link #makeRoom} looks. */
    private static final int LOGS_AT_ONCE = 1_000;

    private final Disk disk;
    private final ShardState state;
    private final List<LogDirectory> homes;
    private final Map<TopicPartition, PartitionLog> logs = new LinkedHashMap<>();
    private final List<LogFailure> openFailures = new ArrayList<>();
    // Deleted while the ticket wrote something of them, which may be in the directory of a new one of that name.
    private final Set<TopicPartition> strays = new LinkedHashSet<>(0);
    private final SyncTicket nothing;
    private @Nullable SyncTicket out;
    private @Nullable SyncTicket background;
    private final LogMoves moves;
    private final CheckpointWriter checkpoints;
    private long checkpointAtMs;

    private ShardLog(LogDirectories directories, ShardLogConfig config, long nowMs) {
        this.disk = directories.disk();
        this.state = new ShardState(directories, config, nowMs);
        this.nothing = new SyncTicket(disk);
        this.homes = directories.listings().stream()
                .map(listing -> new LogDirectory(disk, listing, config, directories.firstSequence()))
                .toList();
        this.moves = new LogMoves(state, homes, logs);
        this.checkpoints = new CheckpointWriter(state, homes, logs);
        this.checkpointAtMs = nowMs + config.checkpointIntervalMs();
    }

    /**
     * Opens all partitions of the shard. What a crash left of one is looked at when it is first used, or by {@link #recoverNext}.
     *
     * @param owns which of the partitions found in the directories belong to this shard
     * @param defaults for partitions found, until {@link PartitionLog#updateConfig}
     */
    public static ShardLog open(
            LogDirectories directories,
            ShardLogConfig config,
            Predicate<TopicPartition> owns,
            LogConfig defaults,
            long nowMs) {
        ShardLog shard = new ShardLog(directories, config, nowMs);
        ShardOpening opening = new ShardOpening(shard.state, defaults, owns);
        for (int i = 0; i < shard.homes.size(); i++) {
            LogDirectories.Listing listing = directories.listings().get(i);
            LogDirectory home = shard.homes.get(i);
            StorageException fault = listing.fault();
            if (fault != null) {
                home.fail(fault);
                continue;
            }
            opening.open(listing, home, shard.logs, shard.openFailures);
            listing.missing().stream().filter(owns).forEach(shard.checkpoints::deleted);
            if (config.shard() == 0) {
                listing.deleted()
                        .forEach(name -> LogFiles.retire(shard.disk, home.path().resolve(name), path -> shard.state
                                .removals()
                                .add(path, nowMs)));
            }
        }
        shard.moves.resume(directories.listings(), owns);
        return shard;
    }

    /**
     * Recovers the next of the logs that a journal from before a crash is kept for; they need not be used for that. To be called, as long
     * as it returns true, from a shard that has nothing better to do: each call loads one log at most.
     *
     * @param failed receives a log that cannot be recovered; it is offline, all others serve
     */
    public boolean recoverNext(Consumer<LogFailure> failed) {
        PartitionLog log = state.unrecovered().poll();
        if (log != null && log.state().isUnrecovered()) {
            log.state().settle();
        }
        StorageException fault = log == null ? null : log.fault();
        if (log != null && fault != null) {
            log.home().journal().abandon(log);
            if (fault.kind() != Kind.NOT_FOUND) { // deleted
                failed.accept(new LogFailure(log.topicPartition(), fault));
            }
        }
        return !state.unrecovered().isEmpty();
    }

    /** The logs that were found to be unusable by the start itself; they are offline, all others serve. */
    public List<LogFailure> openFailures() {
        return Collections.unmodifiableList(openFailures);
    }

    /**
     * Creates an empty log, or returns the one there is if it has the same topic id.
     *
     * @throws IllegalStateException if a log of another topic id is there: delete that first
     * @throws StorageException if the directory cannot be written
     */
    public PartitionLog create(TopicPartition partition, Uuid topicId, LogConfig config, long nowMs) {
        state.tellTime(nowMs);
        PartitionLog known = logs.get(partition);
        if (known != null) {
            if (!known.topicId().equals(topicId)) {
                throw new IllegalStateException(
                        partition + " is here with topic id " + known.topicId() + ", not " + topicId);
            }
            known.updateConfig(config);
            return known;
        }
        LogDirectory home = moves.homeOfNew(partition);
        // What the journal has of that topic id is of a log that was here before, and is deleted.
        LogCheckpoint empty = LogCheckpoint.empty(home.journal().lastSequence());
        PartitionLog log = new PartitionLog(state, home, partition, topicId, config, empty);
        log.create(checkpoints.maySpeakOfDeleted(partition) ? aside(log) : null);
        logs.put(partition, log);
        state.needCheckpoint(partition);
        return log;
    }

    public Optional<PartitionLog> partition(TopicPartition partition) {
        return Optional.ofNullable(logs.get(partition));
    }

    /** Returns how many producers the logs remember, and how many were evicted. */
    public ProducerMemory producerMemory() {
        return state.producers();
    }

    /** Logs on their way from one log directory to another. */
    public LogMoves moves() {
        return moves;
    }

    /** A view of all partitions, offline ones too. */
    public Collection<PartitionLog> partitions() {
        return Collections.unmodifiableCollection(logs.values());
    }

    /** Takes the log away at once and its files in small steps, by {@link #removals}. Readers keep what they hold. */
    public void delete(TopicPartition partition) {
        moves.cancel(partition);
        PartitionLog log = logs.remove(partition);
        if (log != null) {
            SyncTicket ticket = out;
            if (ticket != null && !ticket.callOffWrites(log.state().files().directory())) {
                strays.add(partition);
            }
            log.delete(aside(log));
            checkpoints.deleted(partition);
        }
    }

    /** A name that no directory had before, and that marks one to be removed. */
    private Path aside(PartitionLog log) {
        return LogMoves.aside(log.topicPartition(), log.logDirectory(), state);
    }

    /**
     * Writes what was staged, and hands out the next ticket if the last one has come back.
     *
     * @param nowMs the host's clock, milliseconds since the epoch
     */
    public TurnEnd endTurn(long nowMs) {
        return endTurn(nowMs, false);
    }

    private TurnEnd endTurn(long nowMs, boolean all) {
        state.tellTime(nowMs);
        List<LogFailure> failures = writeStaged(nowMs);
        if (out == null) {
            moves.finish(failures);
        }
        if (out != null || (state.unsynced().isEmpty() && state.journaled().isEmpty() && !checkpoints.isDue())) {
            return new TurnEnd(nothing, failures);
        }
        SyncTicket ticket = new SyncTicket(disk);
        for (PartitionLog log : List.copyOf(state.unsynced())) {
            if (all && isFull(ticket)) {
                break;
            }
            try {
                log.tickets().collect(ticket, nowMs, all);
            } catch (StorageException e) {
                log.state().fail(e);
                failures.add(new LogFailure(log.topicPartition(), LogDirectory.offline(e)));
            }
        }
        for (PartitionLog log : state.journaled()) {
            log.tickets().collectJournaled(ticket);
        }
        state.journaled().clear();
        for (LogDirectory home : homes) {
            List<SharedFile> written = home.journal().drain();
            if (!written.isEmpty()) {
                ticket.files(home).addAll(written);
            }
        }
        if (checkpoints.isDue()) {
            checkpoints.addTo(ticket);
        }
        if (!ticket.isEmpty()) {
            out = ticket;
        }
        return new TurnEnd(ticket, failures);
    }

    /** Whether the ticket has reached the limit of open files. The limit applies only if no append waits for the ticket. */
    private boolean isFull(SyncTicket ticket) {
        return ticket.fileCount() >= state.config().maxOpenFiles();
    }

    private List<LogFailure> writeStaged(long nowMs) {
        List<LogFailure> failures = new ArrayList<>(0);
        Staging.writeAll(state.staged(), homes, failures, nowMs);
        state.staged().clear();
        return failures;
    }

    /**
     * Work for a second sync thread that no append waits for: it makes the journal's files, frees them by syncing
     * segments, and {@linkplain WriteBack writes unsynced logs back}. Call it after {@link #endTurn}, and report its outcome like that of any ticket. One is out at a time.
     */
    public SyncTicket backgroundTicket() {
        if (background != null) {
            return nothing;
        }
        SyncTicket ticket = new SyncTicket(disk);
        for (LogDirectory home : homes) {
            if (home.fault() == null) {
                Journal<PartitionLog> journal = home.journal();
                if (journal.claimPreparation()) {
                    ticket.work(home, journal.preparation(), journal::prepared);
                }
                for (PartitionLog log : journal.awaited(state.nowMs())) {
                    if (isFull(ticket)) {
                        break; // the others come with the next one
                    }
                    collectInBackground(log, ticket);
                }
            }
        }
        state.writeBack().addTo(ticket);
        if (!ticket.isEmpty()) {
            background = ticket;
        }
        return ticket;
    }

    private static void collectInBackground(PartitionLog log, SyncTicket ticket) {
        if (!log.isOnline()) {
            log.home().journal().abandon(log);
            return;
        }
        try {
            log.tickets().collectInBackground(ticket);
        } catch (StorageException e) {
            log.state().fail(e);
        }
    }

    /** What the ticket promised is on disk. */
    public void onSynced(SyncTicket ticket) {
        boolean isBackground = finish(ticket);
        ticket.promises().forEach(promise -> promise.log().tickets().synced(promise));
        if (!ticket.promises().isEmpty()) {
            checkpoints.outdated();
        }
        if (isBackground) {
            ticket.finishWork();
        } else if (ticket.lackedRoom()) {
            checkpoints.failed();
        } else {
            checkpoints.synced();
        }
    }

    /**
     * Fences the logs of each log directory that the ticket could not sync: what they wrote since the last one may or may not
     * be on disk. Those of other directories are synced.
     *
     * @return all logs that went offline
     */
    public List<LogFailure> onSyncFailed(SyncTicket ticket, StorageException cause) {
        if (!finish(ticket)) {
            checkpoints.failed();
        }
        ticket.failed().forEach(LogDirectory::fail);
        if (ticket.failed().isEmpty()) {
            homes.forEach(home -> home.fail(cause)); // the sync thread itself failed: nothing is known
        }
        List<LogFailure> failures = new ArrayList<>();
        for (PartitionLog log : logs.values()) {
            StorageException fault = log.home().fault();
            if (fault != null) {
                failures.add(new LogFailure(log.topicPartition(), fault));
            }
        }
        for (SyncTicket.Promise promise : ticket.promises()) {
            if (promise.log().home().fault() == null) {
                promise.log().tickets().synced(promise);
            }
        }
        return failures;
    }

    @SuppressWarnings("ReferenceEquality") // a ticket is itself
    private boolean finish(SyncTicket ticket) {
        boolean isBackground = ticket == background;
        if (isBackground) {
            background = null;
            ticket.promises().forEach(promise -> promise.log().tickets().backgroundDone());
        } else if (ticket == out) {
            out = null;
            ticket.promises().forEach(promise -> promise.log().state().syncs().ticketDone());
            removeStrays();
        } else {
            throw new IllegalStateException("this ticket is not out");
        }
        ticket.release();
        return isBackground;
    }

    /** A log that was created while the ticket was out has none of these files of its own: they come with tickets. */
    private void removeStrays() {
        for (TopicPartition partition : strays) {
            PartitionLog log = logs.get(partition);
            if (log != null && log.isOnline()) {
                try {
                    log.state().files().removeDerived();
                } catch (StorageException e) {
                    log.state().fence(e);
                }
            }
        }
        strays.clear();
    }

    /**
     * Unloads idle logs from memory; their next use loads them again. Call this often: it costs nothing unless a log is idle.
     *
     * @param rested receives each unloaded log
     */
    public void restIdle(long nowMs, Consumer<PartitionLog> rested) {
        state.tellTime(nowMs);
        state.inMemory().look(nowMs, logs.size(), log -> {
            boolean rests = log.rest();
            if (rests) {
                rested.accept(log.log());
            }
            return rests;
        });
    }

    /**
     * Has logs leave the memory now and then while a request goes through partitions, as each may load a log: there may be ten thousands of them.
     *
     * @param place of the next partition in the request
     */
    public void makeRoom(int place) {
        if (place % LOGS_AT_ONCE == LOGS_AT_ONCE - 1 && isCrowded()) {
            restIdle(state.nowMs(), rested -> {});
        }
    }

    /** Whether logs should get the chance to leave the memory, by {@link #restIdle}, before more are used. */
    public boolean isCrowded() {
        return state.inMemory().isCrowded(logs.size());
    }

    /** Makes a checkpoint part of the next ticket when it is due. To be called about every second. */
    public void tick(long nowMs) {
        state.tellTime(nowMs);
        state.rooms().look();
        homes.forEach(LogDirectory::setAsideOldJournals);
        if (nowMs >= checkpointAtMs) {
            checkpointAtMs = nowMs + state.config().checkpointIntervalMs();
            checkpoints.requestIfOutdated();
        }
    }

    /** Some files of deleted partitions and segments whose delay is over; empty when there are none. For another thread to remove. */
    public RemovalTicket removals(long nowMs) {
        List<Path> due = new ArrayList<>(0);
        while (due.size() < REMOVALS_PER_TICKET && state.removals().hasDue(nowMs)) {
            due.add(state.removals().take());
        }
        return new RemovalTicket(disk, due);
    }

    /**
     * Ends the turn, syncs everything and writes what lets the next start read nothing. Blocking; no ticket may be out. If a
     * device fails on the way, its directory is left as after a crash.
     */
    @Override
    public void close() {
        close(SyncTicket.Spread.NONE);
    }

    /** As {@link #close()}, with help. */
    public void close(SyncTicket.Spread spread) {
        if (out != null || background != null) {
            throw new IllegalStateException("a ticket is out");
        }
        long nowMs = state.nowMs();
        writeStaged(nowMs);
        while (recoverNext(failure -> {})) {
            // an old journal is not to be needed after a clean stop
        }
        homes.forEach(home -> state.unsynced().addAll(home.journal().covered()));
        for (PartitionLog log : logs.values()) {
            try {
                log.tickets().prepareClose();
            } catch (StorageException e) {
                log.state().fence(e);
            }
        }
        SyncTicket ticket = endTurn(nowMs, true).ticket();
        while (!ticket.isEmpty()) {
            try {
                ticket.sync(spread);
                onSynced(ticket);
            } catch (StorageException e) {
                onSyncFailed(ticket, e);
            }
            ticket = endTurn(nowMs, true).ticket();
        }
        homes.forEach(this::closeHome);
        state.bench().files().closeAll();
    }

    private void closeHome(LogDirectory home) {
        boolean allSound =
                logs.values().stream().filter(log -> log.home().equals(home)).allMatch(PartitionLog::isOnline);
        if (home.fault() != null || !allSound) {
            home.journal().close(false);
            return;
        }
        try {
            checkpoints.writeClean(home);
            home.journal().close(true);
        } catch (StorageException e) {
            home.fail(e); // no marker: the next start recovers
        }
    }
}
