// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.BackupFolder;
import io.tailrace.broker.backup.format.Catalog;
import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.broker.backup.restore.Findings;
import io.tailrace.broker.store.Deadlines;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.MirrorChange;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.Recall;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.LogConfig.RetentionConfig;
import io.tailrace.protocol.BackupProtocol.RestoreTopic;
import io.tailrace.protocol.admin.Report;
import io.tailrace.protocol.schedule.SchedulePause;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;

/**
 * Begins the restore of one topic: finds its restore point, checks the data, creates the topic, and commits the offsets
 * of its groups. {@link TopicFilling} writes the records. Blocks.
 *
 * @param isAwaited returns false once the command has stopped polling
 */
record TopicRestore(BackupDependencies services, FolderCache folders, Deadlines deadlines, BooleanSupplier isAwaited) {

    /**
     * A topic up to this size is always verified before it is created. Larger ones are not by default, because that
     * downloads them twice.
     */
    private static final long ALWAYS_CHECKED_BYTES = 64 << 20;

    /**
     * If a topic is not verified, the first batch of this many partitions is read, to warn if retention would delete
     * restored records.
     */
    private static final int SAMPLED_PARTITIONS = 8;

    /** The maximum number of lines in a report, which must fit into one string of Kafka's protocol. */
    private static final int MAX_LINES = 50;

    /** Checks the backup and starts the restore, unless this is a dry run. Returns the report for the operator. */
    String begin(RestoreTopic request, boolean dryRun) throws IOException {
        ClusterImage live = services.metadata().image();
        String topic = request.topic();
        String name = request.name();
        if (Topic.isInternal(topic) || Topic.isInternal(name)) {
            throw new IOException("the topics of coordinators are restored only with the whole cluster");
        }
        if (live.topic(name).isPresent()) {
            throw new IOException("the topic " + name + " exists; choose another name with --as, or delete it first");
        }
        boolean isPartial = request.isPartial();
        Set<String> warnings = new LinkedHashSet<>();
        RestorePoint point = point(request, live, warnings::add);
        TopicImage old = point.catalog().image().topic(topic).orElseThrow();
        checkLag(point.catalog(), old, isPartial).ifPresent(warnings::add);
        Map<String, String> settings = settings(request, old, warnings);
        ControllerRequest.NewTopic wanted = newTopic(request, old, settings, live);
        submit(new ControllerRequest.CreateTopics(List.of(wanted), true));

        Findings findings = new Findings(point);
        GroupRestore groups = new GroupRestore(services, deadlines);
        if (name.equals(topic)) {
            groups.read(point, old, findings);
        }
        long bytes = copies(point, old).values().stream()
                .mapToLong(PartitionCopy::bytes)
                .sum();
        boolean canWait = !request.token().isEmpty();
        boolean readsAll = bytes <= ALWAYS_CHECKED_BYTES || (canWait && (dryRun || isPartial));
        check(point, old, findings, readsAll);
        List<String> missing = new ArrayList<>(findings.missing());
        if (!readsAll) {
            missing.addAll(point.catalog().missing(key -> key.topicId().equals(old.id())));
        }
        if (!missing.isEmpty() && !isPartial) {
            throw new IOException(
                    "the point " + point.time() + " is damaged. Restore all that is readable with --partial,"
                            + " or choose another point with --at\n" + String.join("\n", limited(missing)));
        }
        RetentionConfig retention = services.logConfig(settings).retention();
        long nowMs = System.currentTimeMillis();
        if (findings.exceeds(old, retention, nowMs)) {
            warnings.add(checkRetention(request, retention, nowMs - point.name().timeMs()));
        }
        if (!dryRun) {
            if (!point.catalog().image().clusterId().equals(live.clusterId())) {
                submit(new ControllerRequest.RaiseEpochs(
                        List.of(), point.catalog().image().nextProducerId() - 1));
            }
            String source = new TopicSource(point.folder().name(), point.name(), old.id(), isPartial).text();
            submit(new ControllerRequest.ChangeMirror(new MirrorChange.Create(wanted, source)));
            groups.commit(name).ifPresent(missing::addFirst);
        }
        List<String> lines = new ArrayList<>();
        lines.add("%s %s as of %s: %d partitions, %d bytes, the positions of %d groups."
                .formatted(
                        dryRun ? "Would restore" : "Restoring",
                        name,
                        point.time(),
                        old.partitions().size(),
                        bytes,
                        groups.count()));
        limited(List.copyOf(warnings)).forEach(it -> lines.add("Warning: " + it));
        limited(missing).forEach(it -> lines.add(Report.MISSING + it));
        return String.join("\n", lines);
    }

    /**
     * Returns the warning for a retention that deletes restored records, as it does for most running topics. Throws if it
     * would delete all of them at once, unless the operator has named it for this restore.
     */
    private static String checkRetention(RestoreTopic request, RetentionConfig retention, long pointAgeMs)
            throws IOException {
        boolean hasExpired =
                !retention.countsArrival() && retention.retentionMs() >= 0 && pointAgeMs > retention.retentionMs();
        if (hasExpired && !request.settings().containsKey(TopicConfig.RETENTION_MS_CONFIG)) {
            throw new IOException("retention would delete all records of " + request.name()
                    + " at once, because the point is older than retention.ms=" + retention.retentionMs()
                    + ". Keep them with --no-retention, or name the retention with --config retention.ms=N");
        }
        String when = retention.countsArrival() && retention.retentionBytes() < 0 ? " in a week" : " at once";
        return "Retention will delete records of " + request.name() + when + ". To keep them, restore the topic with"
                + " --no-retention, or with a larger --config retention.ms=N or retention.bytes=N.";
    }

    private static Map<String, String> settings(RestoreTopic request, TopicImage old, Set<String> warnings) {
        String name = request.name();
        Map<String, String> settings = new TreeMap<>(ImportState.ofUsers(old.configs()));
        settings.remove(Recall.KEY); // it keeps all segments on the nodes, where the topic may not fit
        if (!name.equals(request.topic())
                && settings.remove(ScheduleTopics.KEY) != null
                && !request.settings().containsKey(ScheduleTopics.KEY)) {
            warnings.add(name + " will not deliver its schedules, because it is a copy. To deliver them, add --config "
                    + ScheduleTopics.KEY + "=TOPIC.");
        }
        settings.putAll(request.settings());
        settings = ScheduleTopics.restored(settings);
        if (request.settings().containsKey(SchedulePause.KEY)) {
            settings.put(SchedulePause.KEY, request.settings().get(SchedulePause.KEY));
        }
        if (SchedulePause.of(settings) == SchedulePause.RESTORED) {
            warnings.add(SchedulePause.afterRestore(name));
        }
        return settings;
    }

    private static List<String> limited(List<String> lines) {
        if (lines.size() <= MAX_LINES) {
            return lines;
        }
        List<String> some = new ArrayList<>(lines.subList(0, MAX_LINES));
        some.add((lines.size() - MAX_LINES) + " more; tailrace restore --dry-run lists all");
        return some;
    }

    /**
     * Returns a warning if partitions of the topic lack records in this restore point. Throws if the point is partial,
     * and the operator has not passed {@code --partial}.
     */
    private static Optional<String> checkLag(Catalog catalog, TopicImage topic, boolean isPartial) throws IOException {
        String partitions = catalog.lagging().keySet().stream()
                .filter(it -> it.topicId().equals(topic.id()))
                .map(PartitionKey::partition)
                .sorted()
                .limit(MAX_LINES)
                .map(String::valueOf)
                .collect(Collectors.joining(", "));
        if (partitions.isEmpty()) {
            return Optional.empty();
        }
        String warning =
                "Partitions that had no leader or could not be copied then may lack records: " + partitions + ".";
        if (catalog.isPartial() && !isPartial) {
            throw new IOException("the point is partial. " + warning + " " + catalog.partialChoices());
        }
        return Optional.of(warning);
    }

    private static Map<PartitionKey, PartitionCopy> copies(RestorePoint point, TopicImage topic) {
        Map<PartitionKey, PartitionCopy> copies = new HashMap<>(point.catalog().copies());
        copies.keySet().removeIf(key -> !key.topicId().equals(topic.id()));
        return copies;
    }

    /** Reads all records of the topic, or only enough to learn their age. */
    private void check(RestorePoint point, TopicImage topic, Findings findings, boolean readsAll) throws IOException {
        int sampled = 0;
        for (Map.Entry<PartitionKey, PartitionCopy> it : copies(point, topic).entrySet()) {
            if (readsAll) {
                RestoredBatches.read(
                        point.folder(),
                        it.getValue(),
                        List.of(),
                        findings.recording(it.getKey()),
                        findings.watching(it.getKey(), batches -> {
                            if (!isAwaited.getAsBoolean()) {
                                throw new IOException("the command has disconnected");
                            }
                        }));
            } else if (sampled++ < SAMPLED_PARTITIONS) {
                findings.sample(it.getKey(), it.getValue());
            }
        }
    }

    /**
     * Finds the restore point for a topic. Without {@code --at}, a deleted topic of that name is preferred, because
     * clients may have recreated it since.
     */
    private RestorePoint point(RestoreTopic request, ClusterImage live, Consumer<String> warnings) throws IOException {
        String topic = request.topic();
        String other = request.backup().orElse(null);
        BackupFolder folder = other != null ? folders.any(other) : folders.own(live);
        long atMs = request.atMs().orElse(Long.MAX_VALUE);
        Predicate<TopicImage> isWhole = it -> TopicSource.of(it).isEmpty();
        Optional<RestorePoint> found = Optional.empty();
        if (request.atMs().isEmpty()) {
            found = RestorePoint.findWith(
                    folder, topic, isWhole.and(it -> live.topic(it.id()).isEmpty()), atMs, warnings);
        }
        if (found.isEmpty()) {
            found = RestorePoint.findWith(folder, topic, isWhole, atMs, warnings);
        }
        return found.orElseThrow(() -> new IOException("the backup " + folder.name() + " has no point with the topic "
                + topic + (atMs == Long.MAX_VALUE ? "" : " until " + Instant.ofEpochMilli(atMs))));
    }

    private static ControllerRequest.NewTopic newTopic(
            RestoreTopic request, TopicImage old, Map<String, String> own, ClusterImage live) {
        PartitionImage first = old.partitions().getFirst();
        long before = first.replicas().size() - (long) first.addingReplicas().size();
        long replicas = request.replicas().orElse(Math.min(before, ScalingNodes.placeable(live)));
        Map<String, Optional<String>> settings = new TreeMap<>();
        own.forEach((key, value) -> settings.put(key, Optional.of(value)));
        return new ControllerRequest.NewTopic(
                request.name(),
                old.partitions().size(),
                Math.clamp(replicas, 0, Short.MAX_VALUE),
                new TreeMap<>(),
                settings);
    }

    private void submit(ControllerRequest request) throws IOException {
        services.submit(request, deadlines);
    }
}
