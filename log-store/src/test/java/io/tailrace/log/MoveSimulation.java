// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.StorageException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;

/** The part of {@link ShardSimulation} that has logs move between directories, a step at a time. */
final class MoveSimulation {

    private final Random random;
    private final List<Path> directories;
    private final Map<TopicPartition, Path> accepted = new TreeMap<>(Comparator.comparing(TopicPartition::toString));
    private CopyTicket out;
    private int moved;

    MoveSimulation(Random random, List<Path> directories) {
        this.random = random;
        this.directories = directories;
    }

    List<Path> directories() {
        return directories;
    }

    /** A log is wanted in one of the directories, a piece is taken to be copied, or it comes back. Returns which of these happened. */
    String step(ShardLog shard, int partitions) {
        if (comeBack(shard)) {
            return "copied";
        }
        if (random.nextInt(4) == 0) {
            TopicPartition partition = new TopicPartition("t", random.nextInt(partitions));
            Path directory = directories.get(random.nextInt(directories.size()));
            Path before = accepted.get(partition);
            try {
                accepted.remove(partition); // a power cut leaves the old request or the new one
                shard.moves().want(partition, directory);
                shard.moves().store();
                accepted.put(partition, directory);
                return "move " + partition + " to " + directory;
            } catch (StorageException offline) {
                if (before != null) {
                    accepted.put(partition, before);
                }
                return "no move: " + offline.getMessage();
            }
        }
        CopyTicket piece = shard.moves().next(1 + random.nextInt(3000));
        out = piece.isEmpty() ? null : piece;
        return "copy " + (out != null);
    }

    /** The piece that is out is copied; false if there is none. */
    boolean comeBack(ShardLog shard) {
        CopyTicket piece = out;
        out = null;
        if (piece != null) {
            piece.copy();
            shard.moves().copied(piece);
        }
        return piece != null;
    }

    /** The process has died. */
    void forget() {
        out = null;
    }

    /** Every accepted move goes on after a restart, or its log is there already. */
    void checkResumed(ShardLog shard) {
        Map<TopicPartition, Path> found = new HashMap<>();
        shard.partitions().forEach(log -> found.put(log.topicPartition(), log.logDirectory()));
        shard.moves().underWay().forEach(move -> found.put(move.log().topicPartition(), move.directory()));
        assertThat(found).containsAllEntriesOf(accepted);
    }

    /** The log is deleted, and its move with it. */
    void deleted(TopicPartition partition) {
        accepted.remove(partition);
    }

    void count(ShardLog shard) {
        for (LogMoves.Ended move : shard.moves().takeEnded()) {
            accepted.remove(move.partition());
            moved += move.fault() == null ? 1 : 0;
        }
    }

    int moved() {
        return moved;
    }
}
