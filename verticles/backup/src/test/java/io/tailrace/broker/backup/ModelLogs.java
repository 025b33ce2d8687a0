// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.TopicImage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Topics with one partition each, on two nodes, with all that can happen to a log. Names that begin with c are compacted. */
final class ModelLogs implements LeaderLogs {

    /** One batch with one record. */
    record Entry(long offset, int epoch, int key, int value) {}

    /** The contents of a log that a restore must return. */
    record Expected(boolean hasLeader, boolean isCompacted, long start, List<Entry> entries) {}

    private static final class Log {
        final List<Entry> history = new ArrayList<>();
        final Set<Long> compacted = new HashSet<>();
        long start;
        int epoch;
        boolean hasLeader = true;
        boolean isReadable = true;

        Stream<Entry> from(long offset) {
            return history.stream().filter(it -> it.offset() >= offset && !compacted.contains(it.offset()));
        }
    }

    private static final List<String> NAMES = List.of("a", "b", "c");

    private final Random random;
    private final Map<PartitionKey, Log> logs = new LinkedHashMap<>();
    private ClusterImage image =
            ImageBuilder.apply(ClusterImage.empty(""), List.of(new MetadataRecord.ClusterFormed("model")));
    private boolean changesWhileRead = true;
    private boolean losesLeaders;
    private int nextValue;

    ModelLogs(Random random) {
        this.random = random;
    }

    void settle() {
        changesWhileRead = false;
        logs.values().forEach(log -> log.hasLeader = true);
    }

    /** From now on, partitions also lose their leaders for a while. */
    void loseLeaders() {
        losesLeaders = true;
    }

    void setLeader(String topic, boolean exists) {
        Log log = logs.get(PartitionKey.of(image.topics().get(topic), 0));
        log.hasLeader = exists;
        log.epoch++;
    }

    void change() {
        String name = NAMES.get(random.nextInt(NAMES.size()));
        TopicImage topic = image.topics().get(name);
        if (topic == null) {
            create(name);
            return;
        }
        Log log = logs.get(PartitionKey.of(topic, 0));
        int end = log.history.size();
        int kind = random.nextInt(100);
        if (kind != 99 && (!log.hasLeader || (losesLeaders && kind < 3))) {
            setLeader(name, !log.hasLeader && kind < 25);
        } else if (kind < 80) {
            IntStream.rangeClosed(0, random.nextInt(3))
                    .forEach(
                            i -> log.history.add(new Entry(end + (long) i, log.epoch, random.nextInt(4), nextValue++)));
        } else if (kind < 86) {
            log.epoch++;
        } else if (kind == 99) {
            logs.remove(PartitionKey.of(topic, 0));
            image = ImageBuilder.apply(image, List.of(new MetadataRecord.TopicDeleted(topic.id())));
        } else if (name.equals("c")) {
            compact(name);
        } else if (kind < 96) {
            log.start += random.nextLong(end - log.start + 1);
        } else { // an unclean election
            log.history
                    .subList((int) (log.start + random.nextLong(end - log.start + 1)), end)
                    .clear();
            log.epoch++;
        }
    }

    void appendToAll() {
        logs.values().forEach(log -> log.history.add(new Entry(log.history.size(), log.epoch, 0, nextValue++)));
    }

    void create(String name) {
        Uuid id = new Uuid(random.nextLong(), random.nextLong());
        Map<String, String> settings = name.equals("c") ? Map.of("cleanup.policy", "compact") : Map.of();
        image = ImageBuilder.apply(
                image,
                List.of(new MetadataRecord.TopicCreated(
                        name, id, List.of(PartitionImage.created(0, List.of(1))), settings)));
        logs.put(new PartitionKey(id, name, 0), new Log());
    }

    /** Makes a topic the continuation of another cluster's, whose records below {@code offset} are gone. */
    void attach(String topic, int offset) {
        Log log = logs.get(key(topic));
        IntStream.range(0, offset).forEach(i -> log.history.add(new Entry(i, log.epoch, 0, nextValue++)));
        log.start = offset;
        RemoteLog.Origin origin = new RemoteLog.Origin(new Uuid(1, 1), new Uuid(2, 2), 0, offset);
        RemoteLog remote = new RemoteLog(0, offset, offset, -1, List.of(), List.of(origin));
        image = ImageBuilder.apply(
                image, List.of(new MetadataRecord.RemoteLogChanged(key(topic).topicId(), 0, remote)));
    }

    ClusterCut cut() {
        Map<PartitionKey, ClusterCut.Bounds> bounds = new LinkedHashMap<>();
        logs.forEach((key, log) ->
                bounds.put(key, new ClusterCut.Bounds(log.epoch % 2, log.epoch, log.start, log.history.size())));
        Map<PartitionKey, String> leaderless = new LinkedHashMap<>();
        logs.forEach((key, log) -> leaderless.compute(
                key, (same, none) -> log.hasLeader ? null : key.topicPartition() + " has no leader"));
        bounds.keySet().removeAll(leaderless.keySet());
        return new ClusterCut(image, bounds, leaderless, false);
    }

    /** Returns the logs of a copied disk, which get other records from now on. */
    ModelLogs copy() {
        ModelLogs other = new ModelLogs(random);
        other.image = image;
        other.changesWhileRead = changesWhileRead;
        other.nextValue = nextValue + 1_000_000;
        logs.forEach((key, log) -> {
            Log copy = new Log();
            copy.history.addAll(log.history);
            copy.compacted.addAll(log.compacted);
            copy.start = log.start;
            copy.epoch = log.epoch;
            other.logs.put(key, copy);
        });
        return other;
    }

    PartitionKey key(String topic) {
        return PartitionKey.of(image.topics().get(topic), 0);
    }

    /** Deletes all records of a topic, as retention does. */
    void expire(String topic) {
        Log log = logs.get(key(topic));
        log.start = log.history.size();
    }

    void deleteBefore(String topic, long offset) {
        logs.get(key(topic)).start = offset;
    }

    void compact(String topic) {
        Log log = logs.get(key(topic));
        Set<Integer> newer = new HashSet<>();
        log.history.reversed().stream()
                .filter(it -> !newer.add(it.key()))
                .forEach(it -> log.compacted.add(it.offset()));
    }

    /** Makes reads of a topic fail, as a corrupt segment does. */
    void setReadable(String topic, boolean isReadable) {
        logs.get(key(topic)).isReadable = isReadable;
    }

    Map<PartitionKey, Expected> expected() {
        Map<PartitionKey, Expected> all = new LinkedHashMap<>();
        logs.forEach((key, log) -> all.put(
                key,
                new Expected(
                        log.hasLeader,
                        key.topic().equals("c"),
                        log.start,
                        log.from(log.start).toList())));
        return all;
    }

    @Override
    public Fetched read(Read.Part part) {
        while (changesWhileRead && random.nextInt(5) == 0) {
            change();
        }
        Log log = logs.get(part.partition());
        Errors error = check(log, part);
        if (error != Errors.NONE) {
            return new Fetched(error, ByteBuffer.allocate(0), -1);
        }
        ByteBuffer batches = ByteBuffer.allocate(1_000);
        log.from(part.fetchOffset())
                .limit(part.isThrottled() ? 0 : 1 + random.nextInt(10))
                .forEach(it -> batches.put(batch(it)));
        return new Fetched(Errors.NONE, batches.flip(), log.history.size());
    }

    private static Errors check(Log log, Read.Part part) {
        if (log == null || log.epoch != part.leaderEpoch()) {
            return Errors.FENCED_LEADER_EPOCH;
        }
        if (!log.isReadable) {
            return Errors.KAFKA_STORAGE_ERROR;
        }
        long offset = part.fetchOffset();
        boolean continues = offset >= log.start
                && offset <= log.history.size()
                && (part.lastFetchedEpoch() < 0
                        || !log.compacted.isEmpty() // never truncated
                        || log.history.get((int) offset - 1).epoch() == part.lastFetchedEpoch());
        return continues ? Errors.NONE : Errors.OFFSET_OUT_OF_RANGE;
    }

    private static ByteBuffer batch(Entry entry) {
        byte[] value =
                ByteBuffer.allocate(8).putInt(entry.key()).putInt(entry.value()).array();
        return MemoryRecords.withRecords(entry.offset(), Compression.NONE, entry.epoch(), new SimpleRecord(0, value))
                .buffer();
    }

    static List<Entry> entries(ByteBuffer batches) {
        List<Entry> entries = new ArrayList<>();
        MemoryRecords.readableRecords(batches)
                .batches()
                .forEach(batch -> batch.forEach(record -> {
                    ByteBuffer value = record.value();
                    entries.add(
                            new Entry(record.offset(), batch.partitionLeaderEpoch(), value.getInt(), value.getInt()));
                }));
        return entries;
    }
}
