// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.tiering.Descriptions.Entry;
import io.tailrace.broker.tiering.Descriptions.Found;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.config.RemoteStorageConfig;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.ProducerIdRanges;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.StoredTopic;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.LogConfig.RetentionConfig;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Keeps the {@link Descriptions} in the store equal to the metadata, while this node is the controller. One round runs at
 * a time, and hands the state from thread to thread.
 *
 * <p>A round deletes only descriptions that it has listed before it wrote their successor. So if a former controller
 * runs a round at the same time, each topic still keeps a description.
 */
final class TopicDescriber {
    private static final long RETRY_MS = 5_000;
    private static final String SUBJECT = "the descriptions of the topics";

    private final TieringSettings settings;
    private final TieringDependencies dependencies;
    private final StoreThreads threads;

    /** The description that this node has written last, by topic id. */
    private final Map<Uuid, Found> written = new HashMap<>();

    /** The descriptions from a later history, for which the store was marked as {@linkplain StoreAhead ahead}. */
    private final Set<Entry> reported = new HashSet<>();

    private long describedVersion = -1;

    /** When all descriptions are written again, which replaces damaged ones. A reading of {@link SteadyClock}. */
    private long nextRenewalMs = Long.MIN_VALUE;

    private long nextAttemptMs = Long.MIN_VALUE;
    private boolean isBusy;

    TopicDescriber(TieringSettings settings, TieringDependencies dependencies, StoreThreads threads) {
        this.settings = settings;
        this.dependencies = dependencies;
        this.threads = threads;
    }

    void tick() {
        ClusterImage image = dependencies.metadata().image();
        Uuid storeId = image.remote().storeId().orElse(null);
        long nowMs = SteadyClock.nowMs();
        if (storeId == null || image.controllerId() != dependencies.nodeId()) {
            nextRenewalMs = Long.MIN_VALUE;
            return;
        }
        boolean renews = nowMs >= nextRenewalMs;
        if (isBusy || nowMs < nextAttemptMs || (!renews && image.version() == describedVersion)) {
            return;
        }
        isBusy = true;
        threads.call(() -> renews || hasChanged(image))
                .compose(isDue -> isDue ? round(storeId, renews) : Future.succeededFuture())
                .onSuccess(done -> {
                    describedVersion = image.version();
                    nextRenewalMs = renews ? nowMs + settings.sweepIntervalMs() : nextRenewalMs;
                    dependencies.status().succeeded(TieringStatus.Operation.CHECK, SUBJECT);
                })
                .onFailure(cause -> {
                    nextRenewalMs = renews ? Long.MIN_VALUE : nextRenewalMs;
                    describedVersion = -1;
                    nextAttemptMs = SteadyClock.nowMs() + RETRY_MS;
                    dependencies.status().failed(TieringStatus.Operation.CHECK, SUBJECT, cause);
                })
                .onComplete(done -> isBusy = false);
    }

    private boolean hasChanged(ClusterImage image) {
        Map<Uuid, StoredTopic> topics = describe(image);
        return topics.size() != written.size() || !topics.values().stream().allMatch(this::isWritten);
    }

    private boolean isWritten(StoredTopic topic) {
        Found last = written.get(topic.id());
        return last != null && last.topic().equals(topic);
    }

    private Future<?> round(Uuid storeId, boolean renews) {
        return threads.run(storeId, folder -> {
                    folder.check();
                    return new Descriptions(folder).list();
                })
                .compose(listed -> confirmIfBehind(storeId, listed).compose(current -> {
                    ClusterImage image = dependencies.metadata().image();
                    return image.controllerId() != dependencies.nodeId()
                            ? Future.succeededFuture()
                            : threads.run(storeId, folder -> update(folder, image, listed, renews));
                }));
    }

    /** The request changes nothing. After its response, this node has the current metadata. */
    private Future<Void> confirmIfBehind(Uuid storeId, List<Entry> listed) {
        long version = dependencies.metadata().image().version();
        return listed.stream().anyMatch(it -> it.version() > version)
                ? dependencies.confirm(new ControllerRequest.ClaimRemoteStore(storeId))
                : Future.succeededFuture();
    }

    private boolean update(ClusterFolder folder, ClusterImage image, List<Entry> listed, boolean renews)
            throws IOException {
        Descriptions descriptions = new Descriptions(folder);
        StoreAhead ahead = new StoreAhead(folder);
        List<Entry> later =
                listed.stream().filter(it -> it.version() > image.version()).toList();
        if (!reported.containsAll(later)) {
            ahead.mark();
            dependencies.status().setAhead(true);
            reported.addAll(later);
        }
        boolean isAhead = ahead.isMarked();
        Map<Uuid, StoredTopic> topics = describe(image);
        Map<Uuid, List<Entry>> byTopic = listed.stream().collect(Collectors.groupingBy(Entry::topicId));
        // Deleted topics come first, so that they cannot be attached any more.
        for (Entry entry : listed) {
            if (!topics.containsKey(entry.topicId()) && (!isAhead || isOwn(entry))) {
                descriptions.delete(entry);
            }
        }
        written.keySet().retainAll(topics.keySet());
        for (StoredTopic topic : topics.values()) {
            List<Entry> entries = byTopic.getOrDefault(topic.id(), List.of());
            boolean isCurrent = !renews && isWritten(topic) && entries.stream().anyMatch(this::isOwn);
            List<Entry> outdated = entries.stream()
                    .filter(it -> isOwn(it) ? !isCurrent : !isAhead)
                    .toList();
            if (!isCurrent) {
                Entry entry = descriptions.write(topic, image.version(), System.currentTimeMillis());
                written.put(topic.id(), new Found(entry, topic));
            }
            for (Entry entry : outdated) {
                descriptions.delete(entry);
            }
        }
        return true;
    }

    private boolean isOwn(Entry entry) {
        Found last = written.get(entry.topicId());
        return last != null && last.entry().equals(entry);
    }

    /** A topic that is still being restored from a backup gets no description, because it is incomplete. */
    private Map<Uuid, StoredTopic> describe(ClusterImage image) {
        ConfigLayers layers = dependencies.layers().apply(image);
        return image.topics().values().stream()
                .filter(topic -> RemoteImage.isTiered(topic) && !ImportState.follows(topic))
                .collect(Collectors.toMap(TopicImage::id, topic -> describe(topic, image, layers)));
    }

    private static StoredTopic describe(TopicImage topic, ClusterImage image, ConfigLayers layers) {
        Map<String, String> configs = ImportState.ofUsers(topic.configs());
        Map<String, String> inherited = retention(layers, configs);
        inherited.keySet().removeAll(configs.keySet());
        PartitionImage first = topic.partitions().getFirst();
        return new StoredTopic(
                topic.name(),
                topic.id(),
                first.replicas().size() - first.addingReplicas().size(),
                configs,
                inherited,
                ProducerIdRanges.firstAbove(image.nextProducerId()) - 1,
                topic.partitions().stream()
                        .map(it -> new StoredTopic.Partition(
                                it.leaderEpoch(),
                                Objects.requireNonNullElse(
                                        image.remote().log(topic.id(), it.index()), RemoteLog.empty(0, 0))))
                        .toList());
    }

    /** Returns the retention of a topic with these settings, as settings. The map is mutable. */
    static Map<String, String> retention(ConfigLayers layers, Map<String, String> configs) {
        RetentionConfig total = RemoteStorageConfig.of(layers, configs).total();
        return new HashMap<>(Map.of(
                TopicConfig.RETENTION_MS_CONFIG, Long.toString(total.retentionMs()),
                TopicConfig.RETENTION_BYTES_CONFIG, Long.toString(total.retentionBytes())));
    }
}
