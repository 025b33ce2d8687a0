// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import org.apache.kafka.common.TopicPartition;

/** The position and fetch state of a stream in one partition. */
final class PartitionCursor {

    final TopicPartition partition;

    /** The exclusive end of the offsets to read. */
    final long endOffset;

    /** The offset of the next record to read. */
    long offset;

    /** True while a fetch is in flight, or its records are buffered. */
    boolean isBusy;

    boolean isPaused;

    /** True once the partition was removed from the stream, or has reached its end offset. */
    boolean isOver;

    /** The time since which the metadata has lacked this partition; 0 if it is present. */
    long missingSinceMs;

    PartitionCursor(TopicPartition partition, long offset, long endOffset) {
        this.partition = partition;
        this.offset = offset;
        this.endOffset = endOffset;
    }

    void moveTo(long next) {
        offset = next;
        isOver |= next >= endOffset;
    }
}
