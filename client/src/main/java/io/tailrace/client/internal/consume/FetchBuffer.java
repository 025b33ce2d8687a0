// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.tailrace.client.internal.records.PackedRecords;
import io.tailrace.client.internal.records.RawRecords;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CorruptRecordException;

/**
 * Fetched records that the application has not taken yet, still compressed. Partitions take turns, so that a large one delays no
 * other. Pure.
 */
public final class FetchBuffer {

    /** The fetched records of one partition. */
    public record Part(PartitionCursor cursor, PackedRecords records) {

        void close() {
            records.close();
            cursor.isBusy = false;
        }
    }

    private record Response(int node, Deque<Part> parts) {}

    /** The placeholder node id under which the buffered records of a resumed partition are queued again. */
    private static final int NONE = -1;

    private final Deque<Response> responses = new ArrayDeque<>();

    /** The buffered records of paused partitions. */
    private final Map<TopicPartition, Part> parked = new HashMap<>();

    private final Set<Integer> nodes = new HashSet<>();

    private long maxParkedBytes = Long.MAX_VALUE;

    /** Limits the records of paused partitions. Those beyond the limit are dropped, and fetched again later. */
    void limitParked(long bytes) {
        maxParkedBytes = bytes;
    }

    /** @param parts must not be empty */
    public void add(int node, Deque<Part> parts) {
        responses.add(new Response(node, parts));
        nodes.add(node);
    }

    /** Returns true if records from this node are buffered, not counting paused partitions. */
    public boolean isFrom(int node) {
        return nodes.contains(node);
    }

    boolean isEmpty() {
        return responses.isEmpty() && parked.isEmpty();
    }

    /**
     * Decompresses records until they have this many bytes, or the buffer is empty.
     *
     * @param skips receives the failure of a corrupt batch, and returns true to skip it
     * @throws CorruptRecordException if a corrupt batch is not skipped; the list has the records before it
     */
    public void take(int bytes, Predicate<KafkaException> skips, List<RawRecords> into) {
        int room = bytes;
        while (room > 0 && !responses.isEmpty()) {
            Response response = responses.remove();
            Part part = response.parts().remove();
            PartitionCursor cursor = part.cursor();
            boolean hasMore = !cursor.isOver;
            if (cursor.isPaused && hasMore) {
                park(part);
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
                    response.parts().add(part);
                } else {
                    cursor.fetchMore();
                    part.close();
                }
            }
            if (response.parts().isEmpty()) {
                nodes.remove(response.node());
            } else {
                responses.add(response);
            }
        }
    }

    private void park(Part part) {
        Stream<Part> resumed = responses.stream()
                .filter(response -> response.node() == NONE)
                .flatMap(response -> response.parts().stream());
        long bytes = Stream.concat(parked.values().stream(), resumed)
                .mapToLong(kept -> kept.records().sizeBytes())
                .sum();
        if (bytes < maxParkedBytes) {
            parked.put(part.cursor().partition, part);
        } else {
            part.cursor().fetchLess();
            part.close();
        }
    }

    /** Makes the records of a paused partition available again. */
    public void resume(TopicPartition partition) {
        Part part = parked.remove(partition);
        if (part != null) {
            responses.add(new Response(NONE, new ArrayDeque<>(List.of(part))));
        }
    }

    public void drop(TopicPartition partition) {
        Part part = parked.remove(partition);
        if (part != null) {
            part.close();
        }
    }

    void clear() {
        responses.forEach(response -> response.parts().forEach(Part::close));
        responses.clear();
        parked.values().forEach(Part::close);
        parked.clear();
        nodes.clear();
    }
}
