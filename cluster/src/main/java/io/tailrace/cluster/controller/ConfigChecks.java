// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.apache.kafka.common.config.TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigPolicy;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.LateSyncs;
import io.tailrace.cluster.metadata.LeaderRacks;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.Recall;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.cluster.metadata.SystemTopics;
import io.tailrace.cluster.metadata.TopicKey;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/** Validates a new configuration: first its values with the {@link ConfigPolicy}, then whether all nodes support it. */
record ConfigChecks(ConfigPolicy policy, FeatureChanges features) {

    /** @param overrides all settings that the resource would have after the change */
    Outcome check(ConfigTarget target, Map<String, String> overrides, ClusterImage image) {
        // This comes first, because the policy would ask for further settings that cannot help.
        Outcome schedules =
                target.kind() == ConfigTarget.Kind.TOPIC ? checkSchedules(target, overrides, image) : Outcome.ok();
        Outcome values = schedules.isOk() ? policy.check(target, overrides) : schedules;
        if (!values.isOk() || target.kind() != ConfigTarget.Kind.TOPIC) {
            return values;
        }
        Optional<String> loss = SystemTopics.configDefect(target.name(), overrides, image);
        if (loss.isPresent()) {
            return Outcome.refused(Errors.POLICY_VIOLATION, loss.get());
        }
        Optional<String> view = ViewChecks.defect(target.name(), overrides, image);
        if (view.isPresent()) {
            return Outcome.refused(Errors.INVALID_CONFIG, view.get());
        }
        Outcome racks = checkLeaderRacks(target, overrides, image);
        if (!racks.isOk()) {
            return racks;
        }
        Outcome streams = checkStreams(target, overrides, image);
        if (!streams.isOk()) {
            return streams;
        }

        Outcome recall = checkRecall(target, overrides, image);
        if (!recall.isOk()) {
            return recall;
        }
        Outcome lateSyncs = checkLateSyncs(target, overrides, image);
        return lateSyncs.isOk() ? checkRemoteStorage(target, overrides, image) : lateSyncs;
    }

    private Outcome checkLeaderRacks(ConfigTarget topic, Map<String, String> overrides, ClusterImage image) {
        String value = overrides.get(LeaderRacks.KEY);
        if (value == null || value.equals(image.configs(topic).get(LeaderRacks.KEY))) {
            return Outcome.ok();
        }
        if (LeaderRacks.of(overrides, image).areUnknown()) {
            List<String> racks = image.brokers().values().stream()
                    .flatMap(node -> node.rack().stream())
                    .distinct()
                    .sorted()
                    .toList();
            return Outcome.refused(
                    Errors.INVALID_CONFIG,
                    LeaderRacks.KEY + "=" + value + " names no rack of a node. Their racks (broker.rack) are " + racks
                            + ".");
        }
        return Outcome.ok();
    }

    private Outcome checkStreams(ConfigTarget topic, Map<String, String> overrides, ClusterImage image) {
        if (!StreamTopics.isEnabled(overrides) || StreamTopics.isEnabled(image.configs(topic))) {
            return Outcome.ok();
        }
        if (SystemTopics.contains(topic.name())) {
            return refused(StreamTopics.KEY, "The topic " + topic.name() + " is internal.");
        }
        return Outcome.ok();
    }

    private static Outcome checkSchedules(ConfigTarget topic, Map<String, String> overrides, ClusterImage image) {
        Map<String, String> before = image.configs(topic);
        if (Objects.equals(before.get(ScheduleTopics.KEY), overrides.get(ScheduleTopics.KEY))) {
            return Outcome.ok();
        }
        if (image.topic(topic.name()).isPresent()
                && ScheduleTopics.isEnabled(before) != ScheduleTopics.isEnabled(overrides)) {
            return Outcome.refused(Errors.INVALID_CONFIG, ScheduleTopics.ONLY_NEW_TOPICS);
        }
        return image.topic(ScheduleTopics.target(overrides))
                .flatMap(ScheduleTopics::targetDefect)
                .map(defect ->
                        Outcome.refused(Errors.INVALID_CONFIG, ScheduleTopics.KEY + " is invalid: " + defect + "."))
                .orElse(Outcome.ok());
    }

    private Outcome checkLateSyncs(ConfigTarget topic, Map<String, String> overrides, ClusterImage image) {
        if (!LateSyncs.isOn(overrides) || LateSyncs.isOn(image.configs(topic))) {
            return Outcome.ok();
        }
        if (isInternal(topic)) {
            return refused(LateSyncs.KEY, "All replicas of the internal topic " + topic.name() + " sync at once.");
        }
        return Outcome.ok();
    }

    private Outcome checkRecall(ConfigTarget topic, Map<String, String> overrides, ClusterImage image) {
        if (!Recall.isOn(overrides) || Recall.isOn(image.configs(topic))) {
            return Outcome.ok();
        }
        if (!RemoteImage.isEnabled(overrides) && image.topic(topic.name()).isPresent()) {
            return refused(Recall.KEY, "The topic " + topic.name() + " is not tiered.");
        }
        Outcome nodes = features.checkNodes(RemoteImage.FEATURE, image);
        return nodes.isOk() || !RemoteImage.isEnabled(overrides) ? Outcome.ok() : refused(Recall.KEY, nodes.message());
    }

    private Outcome checkRemoteStorage(ConfigTarget topic, Map<String, String> overrides, ClusterImage image) {
        boolean isEnabled = RemoteImage.isEnabled(overrides);
        if (isEnabled == RemoteImage.isEnabled(image.configs(topic))) {
            return Outcome.ok();
        }
        if (!isEnabled && Recall.completes(image.configs(topic), overrides)) {
            return Outcome.ok();
        }
        if (!isEnabled) {
            return TopicKey.DELETE_ON_DISABLE.of(overrides)
                    ? Outcome.ok()
                    : Outcome.refused(
                            Errors.INVALID_CONFIG,
                            "Disabling remote.storage.enable deletes the topic's records in the remote store. Confirm with"
                                    + " remote.log.delete.on.disable=true, or keep them with remote.log.copy.disable=true."
                                    + " To bring them back to the nodes, run: tailrace tiering recall " + topic.name());
        }
        if (isInternal(topic)) {
            return refused(
                    REMOTE_LOG_STORAGE_ENABLE_CONFIG, "The internal topic " + topic.name() + " stays on the nodes.");
        }
        Outcome nodes = features.checkNodes(RemoteImage.FEATURE, image);
        return nodes.isOk()
                ? nodes
                : refused(REMOTE_LOG_STORAGE_ENABLE_CONFIG, "Every node needs remote.storage.to. " + nodes.message());
    }

    private static boolean isInternal(ConfigTarget topic) {
        return SystemTopics.contains(topic.name()) && !topic.name().equals(SystemTopics.AUDIT);
    }

    private static Outcome refused(String key, String reason) {
        return Outcome.refused(Errors.INVALID_CONFIG, key + " cannot be true. " + reason);
    }
}
