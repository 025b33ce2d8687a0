// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.cluster.metadata.ClusterImage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Checks that the in-sync replicas of compacted partitions give the same view to a reader of committed records. Their
 * files differ, because each replica compacts at its own times. All nodes must have stopped.
 */
record CompactedViews(SimCluster cluster) {

    /**
     * @param values the offsets of the records that are the last of their key, without tombstones
     * @param undecided the offsets of transactional records without a marker
     */
    private record View(Set<Long> values, Set<Long> undecided) {}

    void compare(ClusterImage image) {
        for (TopicPartition partition : cluster.partitions()) {
            if (partition.topic().equals(Plan.TABLE) || partition.topic().startsWith("_")) {
                image.partition(partition.topic(), partition.partition()).ifPresent(it -> compare(partition, it.isr()));
            }
        }
    }

    private void compare(TopicPartition partition, List<Integer> isr) {
        long end = cluster.oracle.committedEnd(partition);
        Map<Integer, View> views = new TreeMap<>();
        isr.forEach(id -> views.put(
                id,
                view(ReplicaFiles.batches(cluster.host(id).orElseThrow(), partition)
                        .headMap(end, false))));
        cluster.oracle.require(
                Set.copyOf(views.values()).size() <= 1,
                () -> "DIVERGENT_VIEW: the replicas of " + partition + " have " + views);
    }

    private static View view(NavigableMap<Long, RecordBatch> batches) {
        Map<Long, List<Record>> openByProducer = new HashMap<>();
        NavigableMap<Long, Record> committed = new TreeMap<>();
        for (RecordBatch batch : batches.values()) {
            for (Record record : batch) {
                if (batch.isControlBatch()) {
                    List<Record> ended = openByProducer.remove(batch.producerId());
                    if (ended != null && ControlRecordType.parse(record.key()) == ControlRecordType.COMMIT) {
                        ended.forEach(it -> committed.put(it.offset(), it));
                    }
                } else if (batch.isTransactional()) {
                    openByProducer
                            .computeIfAbsent(batch.producerId(), first -> new ArrayList<>())
                            .add(record);
                } else {
                    committed.put(record.offset(), record);
                }
            }
        }
        Map<ByteBuffer, Record> lastByKey = new HashMap<>();
        committed.values().forEach(record -> lastByKey.put(record.key(), record));
        View view = new View(new TreeSet<>(), new TreeSet<>());
        lastByKey.values().stream().filter(Record::hasValue).forEach(it -> view.values.add(it.offset()));
        openByProducer.values().stream().flatMap(List::stream).forEach(it -> view.undecided.add(it.offset()));
        return view;
    }
}
