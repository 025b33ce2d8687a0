// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.restore;

import io.tailrace.broker.backup.format.MissingRange;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.broker.backup.format.SavedPositions;
import io.tailrace.broker.backup.format.SavedShareOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.schemas.registry.RecordReplay;
import io.tailrace.schemas.registry.RegistryException;
import io.tailrace.schemas.registry.RegistryRecord;
import io.tailrace.schemas.registry.RegistryState;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records that the restore of a cluster adds to internal topics. They depend only on the restore point and the
 * options, so all replicas get the same.
 */
final class RestoreAdditions {

    private static final Logger LOG = LoggerFactory.getLogger(RestoreAdditions.class);

    private RestoreAdditions() {}

    static List<SimpleRecord> of(RestorePoint point, PartitionKey partition, PartitionCopy copy, RestoreOptions options)
            throws IOException {
        return switch (partition.topic()) {
            case Topic.GROUP_METADATA_TOPIC_NAME -> SavedPositions.corrections(point, copy);
            case Topic.SHARE_GROUP_STATE_TOPIC_NAME -> SavedShareOffsets.corrections(point, copy);
            case RegistryRecord.TOPIC -> skippedIds(point, copy, options.schemaIdsToSkip());
            default -> List.of();
        };
    }

    private static List<SimpleRecord> skippedIds(RestorePoint point, PartitionCopy copy, int count) throws IOException {
        RegistryState state = new RegistryState();
        RestoredBatches.read(
                point.folder(), copy, List.of(), MissingRange.Handler.IGNORE, batches -> MemoryRecords.readableRecords(
                                batches)
                        .records()
                        .forEach(record -> replay(record, state)));
        return RecordReplay.skippingIds(state, count).stream()
                .map(it -> new SimpleRecord(point.name().timeMs(), Utils.utf8(it.key()), Utils.utf8(it.value())))
                .toList();
    }

    private static void replay(Record record, RegistryState state) {
        try {
            if (record.hasKey() && record.hasValue()) {
                RecordReplay.apply(state, new RegistryRecord(Utils.utf8(record.key()), Utils.utf8(record.value())), 0);
            }
        } catch (RegistryException malformed) {
            LOG.debug("the record at offset {} has no schema id", record.offset(), malformed);
        }
    }
}
