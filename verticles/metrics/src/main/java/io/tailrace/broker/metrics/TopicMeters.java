// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.DescribePartitions.Traffic;
import io.tailrace.cluster.bus.PartitionKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The traffic of each topic on this node. Shards count by partition and restart at 0 when one is reopened; a topic's counters
 * only grow. Clients choose topic names, so only the first {@link #MAX_TOPICS} with traffic get their own series, until they are
 * deleted.
 */
final class TopicMeters {

    static final int MAX_TOPICS = 1_000;

    private static final Traffic NONE = new Traffic(0, 0, 0, 0);

    private final MeterRegistry registry;
    private final Map<Uuid, Series> topics = new HashMap<>();
    private final AtomicLong leftOut = new AtomicLong();

    /** The counters of each partition at the last update. */
    private Map<PartitionKey, Traffic> seen = Map.of();

    private record Series(Counter recordsIn, Counter bytesIn, Counter recordsOut, Counter bytesOut) {

        static Series of(MeterRegistry registry, String topic) {
            return new Series(
                    counter(registry, topic, "records.in", "Records that clients wrote"),
                    counter(registry, topic, "bytes.in", "Bytes of record batches that clients wrote"),
                    counter(
                            registry,
                            topic,
                            "records.out",
                            "Records that were read, once for all browsers that share a reading"),
                    counter(registry, topic, "bytes.out", "Bytes of record batches that were read, likewise"));
        }

        private static Counter counter(MeterRegistry registry, String topic, String what, String description) {
            return Counter.builder("tailrace.topic." + what)
                    .description(description)
                    .tag("topic", topic)
                    .register(registry);
        }

        void add(Traffic now, Traffic before) {
            recordsIn.increment(grown(now.recordsIn(), before.recordsIn()));
            bytesIn.increment(grown(now.bytesIn(), before.bytesIn()));
            recordsOut.increment(grown(now.recordsOut(), before.recordsOut()));
            bytesOut.increment(grown(now.bytesOut(), before.bytesOut()));
        }

        /** Returns a counter's increase. A reopened partition restarts at 0. */
        private static long grown(long now, long before) {
            return now < before ? now : now - before;
        }

        void remove(MeterRegistry registry) {
            List.of(recordsIn, bytesIn, recordsOut, bytesOut).forEach(registry::remove);
        }
    }

    TopicMeters(MeterRegistry registry) {
        this.registry = registry;
        Gauge.builder("tailrace.topic.left.out", leftOut, AtomicLong::get)
                .description("Topics with traffic that have no series: there are " + MAX_TOPICS + " with one")
                .register(registry);
    }

    /** @param existing the ids of all topics */
    synchronized void update(List<DescribePartitions.Reply> shards, Set<Uuid> existing) {
        Iterator<Map.Entry<Uuid, Series>> known = topics.entrySet().iterator();
        while (known.hasNext()) {
            Map.Entry<Uuid, Series> topic = known.next();
            if (!existing.contains(topic.getKey())) {
                topic.getValue().remove(registry);
                known.remove();
            }
        }
        Map<PartitionKey, Traffic> now = new HashMap<>();
        Set<Uuid> others = new HashSet<>();
        for (DescribePartitions.Reply shard : shards) {
            for (DescribePartitions.Partition partition : shard.partitions()) {
                Uuid id = partition.key().topicId();
                partition.traffic().filter(traffic -> existing.contains(id)).ifPresent(traffic -> {
                    now.put(partition.key(), traffic);
                    Series series = series(id, partition.topic());
                    if (series == null) {
                        others.add(id);
                    } else {
                        series.add(traffic, seen.getOrDefault(partition.key(), NONE));
                    }
                });
            }
        }
        seen = now;
        leftOut.set(others.size());
    }

    private @Nullable Series series(Uuid id, String name) {
        Series known = topics.get(id);
        if (known == null && topics.size() < MAX_TOPICS) {
            known = Series.of(registry, name);
            topics.put(id, known);
        }
        return known;
    }
}
