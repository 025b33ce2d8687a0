// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CorruptRecordException;

/**
 * Fetched records that the application has not taken yet, still compressed. Partitions take turns, so that a large one delays no
 * other. Pure.
 */
final class Arrived {

    /** The fetched records of one partition. */
    record Part(PartitionCursor cursor, PackedRecords records) {

        void close() {
            records.close();
            cursor.isBusy = false;
        }
    }

    private record Answer(int node, Deque<Part> parts) {}

    /** The node id of a response that holds only a resumed partition. */
    private static final int NONE = -1;

    private final Deque<Answer> answers = new ArrayDeque<>();

    /** The records of paused partitions. */
    private final Map<TopicPartition, Part> parked = new HashMap<>();

    private final Set<Integer> nodes = new HashSet<>();

    /** @param parts must not be empty */
    void add(int node, Deque<Part> parts) {
        answers.add(new Answer(node, parts));
        nodes.add(node);
    }

    /** Returns true if records from this node are buffered, not counting paused partitions. */
    boolean isFrom(int node) {
        return nodes.contains(node);
    }

    boolean isEmpty() {
        return answers.isEmpty() && parked.isEmpty();
    }

    /**
     * Decompresses records until they have this many bytes, or the buffer is empty.
     *
     * @param skips receives the failure of a corrupt batch, and returns true to skip it
     * @throws CorruptRecordException if a corrupt batch is not skipped; the list has the records before it
     */
    void take(int bytes, Predicate<KafkaException> skips, List<RawRecords> into) {
        int room = bytes;
        while (room > 0 && !answers.isEmpty()) {
            Answer answer = answers.remove();
            Part part = answer.parts().remove();
            PartitionCursor cursor = part.cursor();
            boolean hasMore = !cursor.isOver;
            if (cursor.isPaused && hasMore) {
                parked.put(cursor.partition, part);
            } else {
                if (hasMore) {
                    try {
                        room -= part.records().unpack(room, into);
                        hasMore = part.records().hasMore();
                    } catch (CorruptRecordException damaged) {
                        if (!skips.test(damaged) || !part.records().skip()) {
                            part.close();
                            throw damaged;
                        }
                    }
                    cursor.moveTo(part.records().nextOffset());
                }
                if (hasMore) {
                    answer.parts().add(part);
                } else {
                    part.close();
                }
            }
            if (answer.parts().isEmpty()) {
                nodes.remove(answer.node());
            } else {
                answers.add(answer);
            }
        }
    }

    /** Makes the records of a paused partition available again. */
    void resume(TopicPartition partition) {
        Part part = parked.remove(partition);
        if (part != null) {
            answers.add(new Answer(NONE, new ArrayDeque<>(List.of(part))));
        }
    }

    void drop(TopicPartition partition) {
        Part part = parked.remove(partition);
        if (part != null) {
            part.close();
        }
    }

    void clear() {
        answers.forEach(answer -> answer.parts().forEach(Part::close));
        answers.clear();
        parked.values().forEach(Part::close);
        parked.clear();
        nodes.clear();
    }
}
