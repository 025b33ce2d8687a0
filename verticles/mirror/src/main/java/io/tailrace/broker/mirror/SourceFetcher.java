// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.ShardSplit;
import io.tailrace.cluster.bus.AlignMirrored.BatchIdentity;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ProducerIdRanges;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.log.epoch.EpochEnd;
import io.tailrace.protocol.record.RecordBatchView;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies from one broker of the source: fetches like a consumer, and then appends with {@code acks=all}.
 *
 * <p>One response is in memory at a time, and the mirror is never faster than this cluster's followers.
 */
final class SourceFetcher {
    private static final Logger LOG = LoggerFactory.getLogger(SourceFetcher.class);
    private static final int MAX_BYTES = 4 << 20;
    /** The maximum total size of the fetch responses in flight from all brokers of the source. */
    private static final int MAX_TOTAL_BYTES = 16 << 20;

    private static final int MAX_WAIT_MS = 500;
    private static final long REPLICATION_TIMEOUT_MS = 5_000;
    private static final int LAST_VERSION_WITH_NAMES = 12;
    private static final short ACKS_ALL = -1;

    private final Vertx vertx;
    private final Bus bus;
    private final SourceCluster source;
    private final OwnCluster own;
    private final MirrorMeters meters;
    private final int broker;

    /** Whether the broker accepts the last fetched epoch in a fetch. It is false for brokers before Kafka 2.7. */
    private boolean comparesEpochs = true;

    private long rounds;
    private long sentAtMs;

    SourceFetcher(Vertx vertx, Bus bus, SourceCluster source, OwnCluster own, MirrorMeters meters, int broker) {
        this.vertx = vertx;
        this.bus = bus;
        this.source = source;
        this.own = own;
        this.meters = meters;
        this.broker = broker;
    }

    /**
     * Fetches and appends once. The future never fails; a partition with an error is marked as failed, so that its
     * leader and offsets are looked up again.
     */
    Future<Void> copy(List<CopiedPartition> partitions) {
        rounds++;
        sentAtMs = System.currentTimeMillis();
        return fetch(partitions)
                .compose(response -> onResponse(partitions, response))
                .recover(failure -> {
                    partitions.forEach(it -> it.fail("Cannot copy from broker " + broker + " of the source: "
                            + MirrorException.reason(failure)));
                    return Future.succeededFuture();
                });
    }

    private Future<FetchResponseData> fetch(List<CopiedPartition> partitions) {
        int maxBytes = Math.min(MAX_BYTES, MAX_TOTAL_BYTES / Math.max(1, source.brokerCount()));
        List<FetchTopic> topics = new ArrayList<>();
        for (CopiedPartition it : partitions.stream()
                .sorted(Comparator.comparingLong(it -> it.lastServedRound))
                .toList()) {
            if (topics.isEmpty() || !topics.getLast().topic().equals(it.key.topic())) {
                topics.add(new FetchTopic().setTopic(it.key.topic()).setTopicId(it.sourceId));
            }
            topics.getLast()
                    .partitions()
                    .add(new FetchPartition()
                            .setPartition(it.key.partition())
                            .setCurrentLeaderEpoch(it.sourceLeader.epoch())
                            .setFetchOffset(it.beginFetch())
                            .setLastFetchedEpoch(comparesEpochs && it.comparesEpoch ? it.lastEpoch : -1)
                            .setPartitionMaxBytes(maxBytes));
        }
        boolean hasIds = partitions.stream().noneMatch(it -> it.sourceId.equals(Uuid.ZERO_UUID));
        FetchRequestData request = new FetchRequestData()
                .setMaxWaitMs(MAX_WAIT_MS)
                .setMinBytes(1)
                .setMaxBytes(maxBytes)
                .setTopics(topics);
        return source.<FetchResponseData>ask(
                        broker, request, hasIds ? LAST_VERSION_WITH_NAMES + 1 : LAST_VERSION_WITH_NAMES)
                .recover(failure -> {
                    if (failure instanceof UnsupportedVersionException && comparesEpochs) {
                        comparesEpochs = false;
                        return fetch(partitions);
                    }
                    return Future.failedFuture(failure);
                });
    }

    private Future<Void> onResponse(List<CopiedPartition> partitions, FetchResponseData response) {
        MirrorException.check("Fetch", response.errorCode(), null);
        meters.throttled(response.throttleTimeMs());
        Map<List<?>, PartitionData> found = new HashMap<>();
        response.responses().forEach(topic -> topic.partitions()
                .forEach(it -> found.put(
                        List.of(topic.topic().isEmpty() ? topic.topicId() : topic.topic(), it.partitionIndex()), it)));
        Map<CopiedPartition, PartitionData> served = new HashMap<>();
        Map<CopiedPartition, SourceBatches> batches = new HashMap<>();
        List<Future<?>> prepared = new ArrayList<>();
        for (CopiedPartition it : partitions) {
            PartitionData data = found.getOrDefault(
                    List.of(it.sourceId, it.key.partition()), found.get(List.of(it.key.topic(), it.key.partition())));
            if (data == null || !isServed(it, data)) {
                continue;
            }
            if (it.unverifiedBatch != null) {
                verify(it, it.unverifiedBatch, data);
            } else {
                served.put(it, data);
                if (data.records() instanceof MemoryRecords records && records.sizeInBytes() > 0) {
                    prepared.add(prepare(it, records)
                            .onSuccess(whole -> whole.ifPresent(some -> batches.put(it, some)))
                            .otherwise(unreadable -> {
                                it.fail("The source's records cannot be read: " + MirrorException.reason(unreadable));
                                return Optional.empty();
                            }));
                }
            }
        }
        return Future.all(prepared)
                .compose(ready -> avoidProducerIds(batches.values()))
                .onSuccess(raised -> served.keySet().forEach(it -> checkTombstones(it, batches.get(it))))
                .compose(raised -> followStarts(served, batches))
                .compose(aligned -> append(batches))
                .onSuccess(appended -> served.keySet().stream()
                        .filter(it -> it.isLocated)
                        .forEach(it -> it.onFetchSucceeded(sentAtMs)))
                .mapEmpty();
    }

    private static boolean isServed(CopiedPartition partition, PartitionData data) {
        Errors error = Errors.forCode(data.errorCode());
        if (error != Errors.NONE) {
            partition.isOutOfRange = error == Errors.OFFSET_OUT_OF_RANGE;
            partition.fail("The source rejects the fetch: " + error.message());
        } else if (data.divergingEpoch().endOffset() >= 0) {
            partition.onDivergence(new EpochEnd(
                    data.divergingEpoch().epoch(), data.divergingEpoch().endOffset()));
        } else if (data.highWatermark() >= 0) { // otherwise the source does not know its end
            partition.sourceEnd = data.highWatermark();
        }
        return partition.isLocated;
    }

    /**
     * Checks that the source has the same batch as the end of the local log. Epochs and offsets alone do not prove
     * this, because a source that lost a partition may reuse both for new records. The fetched records are not
     * appended; the next fetch reads them again.
     */
    private void verify(CopiedPartition partition, BatchIdentity ours, PartitionData data) {
        if (!partition.isVerifying
                || !(data.records() instanceof MemoryRecords records)
                || !records.batches().iterator().hasNext()) {
            return;
        }
        partition.lastServedRound = rounds;
        if (SourceBatches.hasOldFormat(records)) {
            partition.unverifiedBatch = null;
            return;
        }
        RecordBatchView theirs = new RecordBatchView().at(records.buffer().slice(), 0);
        boolean isCompactedAway = theirs.baseOffset() >= partition.endOffset;
        if (isCompactedAway || ours.matches(BatchIdentity.of(theirs))) {
            partition.unverifiedBatch = null;
            return;
        }
        // If the source found no divergence up to our last epoch but returns a batch of a newer epoch, only our last
        // batch differs. Otherwise the whole log may differ.
        boolean isOnlyLastBatch =
                comparesEpochs && partition.comparesEpoch && theirs.partitionLeaderEpoch() > partition.lastEpoch;
        long commonStart = Math.min(partition.startOffset, Math.max(0, data.logStartOffset()));
        partition.onDivergence(new EpochEnd(-1, isOnlyLastBatch ? ours.baseOffset() : commonStart));
    }

    private Future<Optional<SourceBatches>> prepare(CopiedPartition partition, MemoryRecords records) {
        long offset = partition.fetchOffset();
        int epoch = partition.lastEpoch;
        return Future.succeededFuture()
                .compose(now -> SourceBatches.hasOldFormat(records)
                        ? vertx.executeBlocking(() -> SourceBatches.of(records, offset, epoch), false)
                        : Future.succeededFuture(SourceBatches.of(records, offset, epoch)));
    }

    /**
     * Halts a compacted partition that may have missed a tombstone or transaction marker. That is possible if the
     * fetched offsets have a gap, and the partition has lagged for longer than {@code delete.retention.ms}.
     */
    private void checkTombstones(CopiedPartition partition, @Nullable SourceBatches next) {
        if (partition.isEmpty()) {
            partition.completeAtMs = sentAtMs;
        } else if (next != null && next.hasGap()) {
            Map<String, String> settings = own.topicDefaults();
            own.image().topic(partition.topic.id()).ifPresent(topic -> settings.putAll(topic.configs()));
            long keptMs = Long.parseLong(settings.getOrDefault(TopicConfig.DELETE_RETENTION_MS_CONFIG, "0")
                    .strip());
            boolean dropsTombstones = StreamTopics.isVersion2(settings)
                    || settings.getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "")
                            .contains(TopicConfig.CLEANUP_POLICY_COMPACT);
            if (dropsTombstones && System.currentTimeMillis() - partition.completeAtMs >= keptMs) {
                partition.halt(Halt.MISSED_TOMBSTONES);
            }
        }
    }

    /**
     * Raises this cluster's next producer id above those in the batches. This is rarely needed, because the mirror
     * raises it at its start, unless the source refused to assign it an id.
     */
    private Future<Void> avoidProducerIds(Collection<SourceBatches> batches) {
        long highest = batches.stream()
                .mapToLong(SourceBatches::highestProducerId)
                .max()
                .orElse(-1);
        return ProducerIdRanges.firstAbove(highest) > own.image().nextProducerId()
                ? own.change(new ControllerRequest.RaiseEpochs(List.of(), highest))
                : Future.succeededFuture();
    }

    /**
     * Advances the local log start offsets to the source's. If a log must skip deleted records, it restarts at a batch
     * boundary, even if the source's start offset lies inside that batch.
     */
    private Future<?> followStarts(
            Map<CopiedPartition, PartitionData> served, Map<CopiedPartition, SourceBatches> batches) {
        Map<CopiedPartition, Long> starts = new HashMap<>();
        served.forEach((it, data) -> {
            SourceBatches first = batches.get(it);
            if (it.skipTo > it.endOffset && (first != null || data.highWatermark() <= it.skipTo)) {
                starts.put(it, first == null ? it.skipTo : Math.min(it.skipTo, first.firstOffset()));
                if (it.endOffset > 0) {
                    LOG.warn(
                            "{}: the source has deleted offsets {} to {} before the mirror could copy them",
                            it.key.topicPartition(),
                            it.endOffset,
                            it.skipTo - 1);
                }
            } else if (Math.min(data.logStartOffset(), it.endOffset) > it.startOffset) {
                starts.put(it, Math.min(data.logStartOffset(), it.endOffset));
            }
        });
        return CopiedPartition.align(bus, starts.keySet(), it -> starts.getOrDefault(it, -1L));
    }

    private Future<?> append(Map<CopiedPartition, SourceBatches> batches) {
        ShardSplit<Append.Part, Map.Entry<CopiedPartition, SourceBatches>> split = new ShardSplit<>(bus);
        batches.forEach((it, some) -> {
            if (it.isLocated) {
                it.lastServedRound = rounds;
                split.add(
                        it.key,
                        new Append.Part(it.key, it.leaderEpoch, some.bytes().duplicate()),
                        Map.entry(it, some));
            }
        });
        long deadlineMs = SteadyClock.nowMs() + REPLICATION_TIMEOUT_MS;
        return split.ask(
                parts -> new Append(Append.Origin.MIRROR, ACKS_ALL, deadlineMs, parts),
                Append.Reply::results,
                (sent, result) -> onAppended(sent.getKey(), sent.getValue(), result),
                (sent, error) -> sent.getKey().failLocally(error));
    }

    private void onAppended(CopiedPartition partition, SourceBatches batches, Append.Result result) {
        if (result.error() == Errors.NONE) {
            partition.endOffset = batches.endOffset();
            partition.lastEpoch = batches.lastEpoch();
            partition.comparesEpoch = true;
            meters.copied(batches.bytes().remaining());
        } else if (result.message() != null) {
            partition.fail("This cluster rejects the source's records: " + result.message());
        } else {
            partition.failLocally(result.error());
        }
    }
}
