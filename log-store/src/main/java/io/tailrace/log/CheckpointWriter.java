// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.recovery.CheckpointTiers;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.recovery.ShardCheckpoint;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/**
 * Writes down, with tickets, what is known of a shard's partitions: now and then of all, and between that of those only that something is new about
 * ({@link CheckpointTiers}). So the first write to a new log costs the same however many others there are.
 */
final class CheckpointWriter {

    private final ShardState state;
    private final List<LogDirectory> homes;
    private final Map<TopicPartition, PartitionLog> logs;
    private final CheckpointTiers tiers = new CheckpointTiers();
    private final List<PartitionLog> notedBefore = new ArrayList<>(0);
    // Deleted partitions that no checkpoint on disk reflects yet, and those of them that the checkpoint in the ticket
    // reflects.
    private final Set<TopicPartition> deleted = new LinkedHashSet<>();
    private final Set<TopicPartition> deletedInTicket = new LinkedHashSet<>();

    private final Map<TopicPartition, Long> startsInTicket = new HashMap<>(0);

    /** Whether a checkpoint of all partitions is on disk, or in the ticket, that small ones can add to. */
    private boolean hasWhole;

    /** Whether more of some log is synced than the checkpoints say. */
    private boolean isOutdated = true;

    /** @param logs those of the shard, as they come and go */
    CheckpointWriter(ShardState state, List<LogDirectory> homes, Map<TopicPartition, PartitionLog> logs) {
        this.state = state;
        this.homes = homes;
        this.logs = logs;
    }

    /** A checkpoint on disk may still speak of a log of that name, which is gone. */
    void deleted(TopicPartition partition) {
        deleted.add(partition);
        deletedInTicket.remove(partition);
        state.requestCheckpoint(partition);
    }

    /** Whether a checkpoint on disk may speak of a deleted log of that name. */
    boolean maySpeakOfDeleted(TopicPartition partition) {
        return deleted.contains(partition);
    }

    /** More of some log is synced. */
    void outdated() {
        isOutdated = true;
    }

    /** Has the next ticket write down how far all logs are synced, unless that is known. */
    void requestIfOutdated() {
        if (isOutdated) {
            state.requestCheckpoint();
        }
    }

    boolean isDue() {
        return state.isCheckpointDue() || !state.changed().isEmpty();
    }

    void addTo(SyncTicket ticket) {
        Optional<CheckpointTiers.Part> part =
                state.isCheckpointDue() || !hasWhole ? Optional.empty() : tiers.add(state.changed(), logs.size());
        boolean onlyIfRoom = !state.isCheckpointNeeded();
        state.checkpointTaken();
        deletedInTicket.addAll(deleted);
        startsInTicket.putAll(state.movedStarts());
        if (part.isEmpty()) {
            tiers.clear();
            hasWhole = true;
            isOutdated = false;
        }
        for (LogDirectory home : homes) {
            if (home.fault() == null) {
                if (part.isPresent()) {
                    Path file = file(home, part.get().tier());
                    ticket.write(
                            home, file, changes(home, part.get().partitions()).encode(), List.of(), onlyIfRoom);
                } else {
                    ticket.write(home, file(home), whole(home).encode(), smallFiles(home), onlyIfRoom);
                }
            }
        }
    }

    private ShardCheckpoint whole(LogDirectory home) {
        return checkpoint(
                logs.values().stream().filter(log -> log.home().equals(home)).toList(), List.of());
    }

    /** Says of each partition what there is of it in that directory: maybe nothing any more. */
    private ShardCheckpoint changes(LogDirectory home, Collection<TopicPartition> partitions) {
        List<PartitionLog> here = new ArrayList<>();
        List<TopicPartition> gone = new ArrayList<>(0);
        for (TopicPartition partition : partitions) {
            PartitionLog log = logs.get(partition);
            if (log != null && log.home().equals(home)) {
                here.add(log);
            } else {
                gone.add(partition);
            }
        }
        return checkpoint(here, gone);
    }

    private ShardCheckpoint checkpoint(List<PartitionLog> here, List<TopicPartition> gone) {
        List<ShardCheckpoint.Entry> entries = new ArrayList<>(here.size() + gone.size());
        for (PartitionLog log : here) {
            log.state().syncs().checkpointing();
            if (log.state().syncs().takeTruncationNote()) {
                notedBefore.add(log);
            }
            entries.add(new ShardCheckpoint.Entry(
                    log.topicPartition(), log.topicId(), log.state().position()));
        }
        gone.forEach(partition -> entries.add(ShardCheckpoint.Entry.gone(partition)));
        return new ShardCheckpoint(state.nextCheckpointSequence(), entries);
    }

    /** The ticket is on disk, with or without a checkpoint. */
    void synced() {
        notedBefore.forEach(log -> log.tickets().forgetCut());
        notedBefore.clear();
        deleted.removeAll(deletedInTicket);
        deletedInTicket.clear();
        startsInTicket.forEach(state.movedStarts()::remove);
        startsInTicket.clear();
    }

    /** The checkpoint in the ticket may not be on disk; what was there is, and is true. The next one is of all partitions, and made when it is due. */
    void failed() {
        hasWhole = false;
        isOutdated = true;
        notedBefore.forEach(log -> log.state().syncs().truncationNoted());
        notedBefore.clear();
        deletedInTicket.clear();
        state.movedStarts().clear(); // do not wait for space: deleting records frees it
        startsInTicket.clear();
    }

    /** Blocks until all that there is to know of the directory's logs is on disk, in one file that a marker vouches for. */
    void writeClean(LogDirectory home) {
        Disk disk = state.bench().disk();
        byte[] content = whole(home).encode();
        DurableFile.write(disk, file(home), content);
        smallFiles(home).forEach(disk::delete);
        Path marker =
                home.path().resolve(ShardCheckpoint.cleanFile(state.config().shard()));
        DurableFile.write(disk, marker, ShardCheckpoint.marker(content));
    }

    private Path file(LogDirectory home) {
        return home.path().resolve(ShardCheckpoint.file(state.config().shard()));
    }

    private Path file(LogDirectory home, int tier) {
        return home.path().resolve(ShardCheckpoint.file(state.config().shard(), tier));
    }

    private List<Path> smallFiles(LogDirectory home) {
        return IntStream.rangeClosed(1, CheckpointTiers.MOST)
                .mapToObj(tier -> file(home, tier))
                .toList();
    }
}
