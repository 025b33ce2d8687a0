// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/** Returns the sizes and offsets of the shard's partitions, for DescribeLogDirs, metrics and the console. */
public record DescribePartitions() implements LogRequest<DescribePartitions.Reply> {

    /**
     * @param directories every log directory of this node, the offline ones too
     * @param futures the future replicas, as Kafka calls them: the incomplete copies of partitions that are moving to
     *     another log directory
     */
    public record Reply(List<Directory> directories, List<Partition> partitions, List<Future> futures) {

        public Reply(List<Directory> directories, List<Partition> partitions) {
            this(directories, partitions, List.of());
        }
    }

    /**
     * A future replica: the incomplete copy of a partition that is moving to another log directory.
     *
     * @param directory the path of the destination directory
     * @param offsetLag the number of offsets by which the copy is behind the current log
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
     * @param traffic empty if there was none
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
