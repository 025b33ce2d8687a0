// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.records;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.Record;

/**
 * Consecutive records of one partition, not deserialized yet. They share the bytes of the fetch response, and so retain
 * it.
 */
public record RawRecords(Origin origin, List<Record> all) {

    /** The properties that all these records share. */
    public record Origin(TopicPartition partition, TimestampType timestampType, Optional<Integer> leaderEpoch) {}
}
