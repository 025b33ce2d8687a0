// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.tailrace.broker.metrics.MetricBeans.Attributes;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.DescribePartitions.Traffic;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/** Kafka's metrics of topics, partitions and log directories, from the reports of the shards. Not thread-safe. */
final class LogBeans {

    /** Each partition has eight beans, which an exporter reads one by one. */
    static final int MAX_PARTITIONS = 2_000;

    private static final Traffic NONE = new Traffic(0, 0, 0, 0);

    private record Rates(MovingRate messagesIn, MovingRate bytesIn, MovingRate bytesOut) {

        Rates() {
            this(new MovingRate("messages"), new MovingRate("bytes"), new MovingRate("bytes"));
        }

        void add(Traffic now, Traffic before) {
            messagesIn.add(growth(now.recordsIn(), before.recordsIn()));
            bytesIn.add(growth(now.bytesIn(), before.bytesIn()));
            bytesOut.add(growth(now.bytesOut(), before.bytesOut()));
        }

        /** Returns a counter's increase. A reopened partition restarts at 0. */
        private static long growth(long now, long before) {
            return now < before ? now : now - before;
        }

        void publish(String labels, double seconds, Map<String, Attributes> beans) {
            Map.of("MessagesInPerSec", messagesIn, "BytesInPerSec", bytesIn, "BytesOutPerSec", bytesOut)
                    .forEach((name, rate) -> {
                        rate.tick(seconds);
                        beans.put("kafka.server:type=BrokerTopicMetrics,name=" + name + labels, rate);
                    });
        }
    }

    private final int nodeId;
    private final ReplicaBeans replicas;
    private final Rates total = new Rates();
    private final Map<String, Rates> topics = new HashMap<>();
    private Map<PartitionKey, DescribePartitions.Partition> logs = Map.of();

    LogBeans(int nodeId, ReplicaBeans replicas) {
        this.nodeId = nodeId;
        this.replicas = replicas;
    }

    /** Returns the beans by object name, after {@code seconds} since the last sample. */
    Map<String, Attributes> sample(List<DescribePartitions.Reply> shards, ClusterImage image, double seconds) {
        countTraffic(shards, image);
        Map<String, Attributes> beans = new HashMap<>();
        total.publish("", seconds, beans);
        topics.forEach((topic, rates) -> rates.publish(",topic=" + topic, seconds, beans));
        long offline = shards.stream()
                .flatMap(shard -> shard.directories().stream())
                .filter(directory -> directory.error() != Errors.NONE)
                .map(DescribePartitions.Directory::path)
                .distinct()
                .count();
        beans.put("kafka.log:type=LogManager,name=OfflineLogDirectoryCount", value(offline));
        int hosted = 0;
        for (TopicImage topic : image.topics().values().stream()
                .sorted(Comparator.comparing(TopicImage::name))
                .toList()) {
            for (PartitionImage partition : topic.partitions()) {
                if (partition.replicas().contains(nodeId) && ++hosted <= MAX_PARTITIONS) {
                    publish(topic, partition, beans);
                }
            }
        }
        beans.put(
                "kafka.server:type=Tailrace,name=PartitionsWithoutMBeans", value(Math.max(0, hosted - MAX_PARTITIONS)));
        return beans;
    }

    private void countTraffic(List<DescribePartitions.Reply> shards, ClusterImage image) {
        topics.keySet().retainAll(image.topics().keySet());
        Map<PartitionKey, DescribePartitions.Partition> current = new HashMap<>();
        shards.forEach(shard -> shard.partitions().forEach(log -> current.put(log.key(), log)));
        current.forEach((key, log) -> log.traffic().ifPresent(traffic -> {
            Traffic before = Optional.ofNullable(logs.get(key))
                    .flatMap(DescribePartitions.Partition::traffic)
                    .orElse(NONE);
            total.add(traffic, before);
            if (topics.containsKey(log.topic()) || topics.size() < TopicMeters.MAX_TOPICS) {
                topics.computeIfAbsent(log.topic(), topic -> new Rates()).add(traffic, before);
            }
        }));
        logs = current;
    }

    private void publish(TopicImage topic, PartitionImage partition, Map<String, Attributes> beans) {
        String labels = ",topic=" + topic.name() + ",partition=" + partition.index();
        replicas.of(topic, partition)
                .forEach(
                        (name, count) -> beans.put("kafka.cluster:type=Partition,name=" + name + labels, value(count)));
        // A partition has no log before its first record.
        DescribePartitions.Partition log = logs.get(PartitionKey.of(topic, partition.index()));
        beans.put("kafka.log:type=Log,name=Size" + labels, value(log == null ? 0 : log.bytes()));
        beans.put("kafka.log:type=Log,name=LogStartOffset" + labels, value(log == null ? 0 : log.logStartOffset()));
        beans.put("kafka.log:type=Log,name=LogEndOffset" + labels, value(log == null ? 0 : log.logEndOffset()));
    }

    private static Attributes value(Number value) {
        return () -> Map.of("Value", value);
    }
}
