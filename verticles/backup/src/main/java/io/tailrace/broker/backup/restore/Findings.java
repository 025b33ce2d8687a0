// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.restore;

import io.tailrace.broker.backup.format.Extent;
import io.tailrace.broker.backup.format.MissingRange;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.LogConfig;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Collects what a restore finds while reading: the offsets that are missing, and the age of each partition's first
 * records. Thread-safe.
 */
public final class Findings {

    private static final Comparator<PartitionKey> BY_NAME =
            Comparator.comparing(PartitionKey::topic).thenComparingInt(PartitionKey::partition);

    private final RestorePoint point;
    private final Map<PartitionKey, List<MissingRange>> missing = new TreeMap<>(BY_NAME);
    private final Map<PartitionKey, Long> firstTimestamps = new ConcurrentHashMap<>();

    public Findings(RestorePoint point) {
        this.point = point;
    }

    /** Returns a handler that records the missing ranges of a partition, and continues. */
    public MissingRange.Handler recording(PartitionKey partition) {
        return range -> add(partition, range);
    }

    private synchronized void add(PartitionKey partition, MissingRange range) {
        missing.computeIfAbsent(partition, first -> new ArrayList<>()).add(range);
    }

    /** Returns a line for each missing range, in the order of partitions and offsets. */
    public synchronized List<String> missing() {
        List<String> lines = new ArrayList<>();
        missing.forEach((key, ranges) -> ranges.forEach(range -> lines.add(key.topicPartition() + ": " + range)));
        return lines;
    }

    /** Returns a sink that notes the age of the partition's first records, and passes all batches on. */
    public RestoredBatches.BatchSink watching(PartitionKey partition, RestoredBatches.BatchSink next) {
        return batches -> {
            RecordBatchView batch = new RecordBatchView().over(batches);
            while (!firstTimestamps.containsKey(partition) && batch.next()) {
                if (batch.recordCount() > 0 && batch.maxTimestamp() > 0) {
                    firstTimestamps.put(partition, batch.maxTimestamp());
                }
            }
            next.accept(batches);
        };
    }

    /** Records the age of a partition's first batch, by reading only its header. */
    public void sample(PartitionKey partition, PartitionCopy copy) throws IOException {
        if (copy.extents().isEmpty() || copy.extents().getFirst().bytes() < BatchLayout.HEADER_BYTES) {
            return;
        }
        Extent first = copy.extents().getFirst();
        byte[] header = point.folder()
                .read(first.object(), first.position(), BatchLayout.HEADER_BYTES)
                .readAllBytes();
        if (header.length == BatchLayout.HEADER_BYTES) {
            long timestampMs =
                    new RecordBatchView().at(ByteBuffer.wrap(header), 0).maxTimestamp();
            if (timestampMs > 0) {
                firstTimestamps.put(partition, timestampMs);
            }
        }
    }

    /** Returns true if this retention would delete restored records of the topic. */
    public boolean exceeds(TopicImage topic, LogConfig.RetentionConfig retention, long nowMs) {
        return retention.deletes()
                && topic.partitions().stream()
                        .anyMatch(it -> exceeds(PartitionKey.of(topic, it.index()), retention, nowMs));
    }

    private boolean exceeds(PartitionKey partition, LogConfig.RetentionConfig retention, long nowMs) {
        PartitionCopy copy = point.catalog().copies().get(partition);
        if (copy == null || copy.extents().isEmpty()) {
            return false;
        }
        // If the first batch was not read, use the time of its object; the records are at least that old.
        long oldestMs = firstTimestamps.getOrDefault(
                partition, copy.extents().getFirst().object().timeMs());
        return (retention.retentionMs() >= 0 && nowMs - oldestMs > retention.retentionMs())
                || (retention.retentionBytes() >= 0 && copy.bytes() > retention.retentionBytes());
    }
}
