// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/** Returns the sizes and offsets of the shard's partitions, for DescribeLogDirs, metrics and the console. */
public record DescribePartitions() implements LogRequest<DescribePartitions.Reply> {

    /**
     * @param directories every log directory of this node, the offline ones too
     * @param futures copies of partitions that move from one log directory to another
     */
    public record Reply(List<Directory> directories, List<Partition> partitions, List<Future> futures) {

        public Reply(List<Directory> directories, List<Partition> partitions) {
            this(directories, partitions, List.of());
        }
    }

    /**
     * @param directory path of the log directory that the partition moves to
     * @param offsetLag how many offsets the copy lacks
     */
    public record Future(PartitionKey key, String directory, long bytes, long offsetLag) {}

    /** @param error KAFKA_STORAGE_ERROR if the directory is offline */
    public record Directory(String path, Errors error, long totalBytes, long usableBytes) {}

    /**
     * The client traffic of a partition since it was opened on this node.
     *
     * @param recordsOut computed from offsets, so it includes records that compaction removed
     */
    public record Traffic(long recordsIn, long bytesIn, long recordsOut, long bytesOut) {}

    /**
     * @param directory path of the log directory that holds it
     * @param traffic empty if there was none, or if the node runs an earlier release that does not count traffic
     */
    public record Partition(
            PartitionKey key,
            String topic,
            String directory,
            long bytes,
            long logStartOffset,
            long highWatermark,
            long logEndOffset,
            Optional<Traffic> traffic) {}
}
