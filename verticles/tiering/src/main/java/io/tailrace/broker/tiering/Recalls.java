// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.DamagedObjectException;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.RecallRecords;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.Recall;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.RemoteSpan;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.LogPrefix;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Downloads the objects of {@linkplain Recall recalled} topics into this node's replicas: one object at a time, and the
 * newest first, so that each log stays without gaps. The start of a log is all the state, so a restart or a new leader
 * changes nothing. Use it from one Vert.x context; any thread may call {@link #progress}.
 */
final class Recalls {
    private static final long RETRY_MS = 5_000;

    /** After this time a round ends, and the next one looks at all replicas again. */
    private static final long ROUND_MS = 10_000;

    private record Failure(String cause, long retryAtMs) {}

    private final TieringSettings settings;
    private final TieringDependencies dependencies;
    private final StoreThreads threads;
    private final Map<PartitionKey, RecallRecords.Reply> replicas = new LinkedHashMap<>();
    private final Map<PartitionKey, Failure> failures = new HashMap<>();
    private volatile Progress progress = Progress.NONE;
    private boolean isBusy;

    Recalls(TieringSettings settings, TieringDependencies dependencies, StoreThreads threads) {
        this.settings = settings;
        this.dependencies = dependencies;
        this.threads = threads;
    }

    Progress progress() {
        return progress;
    }

    /** A restore from a backup moves the start of its logs, so the recall waits for its end. */
    static boolean isRecalled(TopicImage topic) {
        return Recall.isOn(topic.configs()) && RemoteImage.isTiered(topic) && !ImportState.follows(topic);
    }

    /** Implements {@link StorePeers.IsRecalled}. */
    Future<Boolean> isComplete(Uuid topicId) {
        ClusterImage image = dependencies.metadata().image();
        TopicImage topic = image.topic(topicId).filter(Recalls::isRecalled).orElse(null);
        if (topic == null) {
            return Future.succeededFuture(false);
        }
        return Future.all(ownReplicas(image, topic).stream()
                        .map(key -> ask(key, null))
                        .toList())
                .map(replies -> replies.list().stream().allMatch(RecallRecords.Complete.class::isInstance));
    }

    /** Omits the partitions without a remote log, whose replicas cannot have deleted an uploaded record. */
    private List<PartitionKey> ownReplicas(ClusterImage image, TopicImage topic) {
        return topic.partitions().stream()
                .filter(it -> it.replicas().contains(dependencies.nodeId()))
                .filter(it -> image.remote().log(topic.id(), it.index()) != null)
                .map(it -> PartitionKey.of(topic, it.index()))
                .toList();
    }

    void tick() {
        if (isBusy) {
            return;
        }
        ClusterImage image = dependencies.metadata().image();
        List<PartitionKey> keys = image.topics().values().stream()
                .filter(Recalls::isRecalled)
                .flatMap(topic -> ownReplicas(image, topic).stream())
                .toList();
        isBusy = true;
        replicas.clear();
        Promise<Void> round = Promise.promise();
        Future.join(keys.stream()
                        .map(key -> ask(key, null).onSuccess(reply -> replicas.put(key, reply)))
                        .toList())
                .onComplete(asked -> {
                    failures.keySet().removeIf(key -> !(replicas.get(key) instanceof RecallRecords.Lacking));
                    downloadAll(new ArrayDeque<>(keys), SteadyClock.nowMs() + ROUND_MS, round);
                });
        round.future().onComplete(done -> isBusy = false);
    }

    private void downloadAll(ArrayDeque<PartitionKey> queue, long endMs, Promise<Void> round) {
        publish();
        while (!queue.isEmpty() && SteadyClock.nowMs() < endMs) {
            PartitionKey key = queue.getFirst();
            RemoteLog log = remote(key);
            Failure failure = failures.get(key);
            if (log != null
                    && replicas.get(key) instanceof RecallRecords.Lacking(LogPrefix prefix)
                    && prefix.endOffset() > log.startOffset()
                    && prefix.endOffset() <= log.endOffset()
                    && (failure == null || failure.retryAtMs() <= SteadyClock.nowMs())) {
                download(key, log, prefix).onComplete(done -> downloadAll(queue, endMs, round));
                return;
            }
            queue.removeFirst();
        }
        round.complete();
    }

    private Future<?> download(PartitionKey key, RemoteLog log, LogPrefix prefix) {
        long neededBytes = neededBytes(prefix.logDirectory());
        Uuid storeId = dependencies.metadata().image().remote().storeId().orElseThrow();
        return threads.run(storeId, folder -> {
                    long availableBytes = prefix.availableBytes();
                    if (neededBytes > availableBytes) {
                        throw new IOException(prefix.logDirectory() + " needs about " + neededBytes
                                + " bytes for recalled records, and has " + availableBytes
                                + " above four times log.dir.min.free.bytes");
                    }
                    write(folder, key, log, prefix);
                    return true;
                })
                .compose(written -> ask(key, prefix))
                .eventually(() -> threads.call(() -> {
                            prefix.discard();
                            return true;
                        })
                        .otherwise(false)) // the log removes the file when it is loaded
                .onSuccess(reply -> {
                    replicas.put(key, reply);
                    failures.remove(key);
                })
                .onFailure(cause -> {
                    long delayMs = cause instanceof DamagedObjectException
                            ? Math.max(RETRY_MS, Math.min(settings.retentionCheckMs(), settings.sweepIntervalMs()))
                            : RETRY_MS;
                    failures.put(key, new Failure(Deadlines.reason(cause), SteadyClock.nowMs() + delayMs));
                });
    }

    /** Writes the object that has the last offset of the prefix. It does blocking I/O. */
    private void write(ClusterFolder folder, PartitionKey key, RemoteLog log, LogPrefix prefix) throws IOException {
        LogFolder logFolder = LogFolder.of(key, log);
        RemoteSpan span = folder.locate(logFolder, log, prefix.endOffset() - 1).span();
        try {
            if (span.isGroup()) {
                throw new DamagedObjectException("several objects in " + logFolder.name() + " are missing or damaged");
            }
            ObjectIndex index = folder.index(logFolder, span);
            prefix.begin(span.startOffset(), index.aborted(), Uuid.randomUuid().getLeastSignificantBits());
            folder.read(
                    logFolder.resolve(LogFolder.leaf(span)),
                    index.blocks(),
                    (block, position, bytes) -> prefix.append(bytes));
            prefix.finish();
            dependencies.status().downloaded(span.bytes());
        } catch (DamagedObjectException damaged) {
            folder.check(); // the object only seems damaged if the store is not mounted, or the secret is wrong
            dependencies.status().health().suspect(key, log.generation(), span, Deadlines.reason(damaged));
            throw new DamagedObjectException(
                    Deadlines.reason(damaged) + ". Put it back, or delete the records below offset " + span.endOffset(),
                    damaged);
        }
    }

    private long neededBytes(Path logDirectory) {
        long bytes = 0;
        for (Map.Entry<PartitionKey, RecallRecords.Reply> replica : replicas.entrySet()) {
            if (replica.getValue() instanceof RecallRecords.Lacking(LogPrefix prefix)
                    && prefix.logDirectory().equals(logDirectory)) {
                bytes += bytesBelow(replica.getKey(), prefix.endOffset());
            }
        }
        return bytes;
    }

    /** Returns the size of the remote records below an offset. Within a span it assumes records of equal size. */
    private long bytesBelow(PartitionKey key, long offset) {
        RemoteLog log = remote(key);
        double bytes = 0;
        for (RemoteSpan span : log == null ? List.<RemoteSpan>of() : log.spans()) {
            long offsets = span.endOffset() - span.startOffset();
            bytes += (double) span.bytes() * Math.clamp(offset - span.startOffset(), 0, offsets) / offsets;
        }
        return Math.round(bytes);
    }

    private void publish() {
        Map<String, Long> bytesByTopic = new TreeMap<>();
        Map<String, String> waitsByTopic = new TreeMap<>();
        List<String> problems = new ArrayList<>();
        replicas.forEach((key, reply) -> {
            Failure failure = failures.get(key);
            String obstacle = failure == null ? null : failure.cause();
            if (reply instanceof RecallRecords.Lacking(LogPrefix prefix)) {
                bytesByTopic.merge(key.topic(), bytesBelow(key, prefix.endOffset()), Long::sum);
            } else if (reply instanceof RecallRecords.Waiting waiting && waiting.needsOperator()) {
                obstacle = waiting.reason();
            } else if (reply instanceof RecallRecords.Waiting waiting) {
                waitsByTopic.putIfAbsent(
                        key.topic(), "the recall of " + key.topicPartition() + " waits: " + waiting.reason());
            }
            if (obstacle != null && problems.size() < TieringStatus.MAX_LISTED) {
                problems.add("the recall of " + key.topicPartition() + " is paused: " + obstacle);
            }
        });
        bytesByTopic.forEach((topic, bytes) ->
                waitsByTopic.put(topic, "the recall of " + topic + " has about " + bytes + " bytes left to download"));
        progress = new Progress(List.copyOf(waitsByTopic.values()), problems);
    }

    private @Nullable RemoteLog remote(PartitionKey key) {
        return dependencies.metadata().image().remote().log(key.topicId(), key.partition());
    }

    private Future<RecallRecords.Reply> ask(PartitionKey key, @Nullable LogPrefix downloaded) {
        return dependencies.bus().ask(dependencies.bus().shardOf(key), new RecallRecords(key, downloaded));
    }
}
