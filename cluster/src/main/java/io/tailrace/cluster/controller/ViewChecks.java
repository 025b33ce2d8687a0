// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.config.NumberFormat;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.cluster.metadata.SystemTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.TopicDefaults;
import io.tailrace.protocol.view.ViewDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/** Validates the configs of a view, whichever request, mirror or restore sets them. */
final class ViewChecks {

    private ViewChecks() {}

    /** Adds the configs that a view has unless it names other values. */
    static void addDefaults(Map<String, String> topicConfigs) {
        if (ViewDefinition.isView(topicConfigs)) {
            TopicDefaults.ofView(topicConfigs).forEach(topicConfigs::putIfAbsent);
        }
    }

    /** @param configs all that the topic would have after the change, with valid types */
    static Optional<String> defect(String topic, Map<String, String> configs, ClusterImage image) {
        // The types are checked last, so that a lost column is not reported as a surplus type.
        Map<String, String> untyped = new HashMap<>(configs);
        untyped.remove(ViewDefinition.TYPES);
        ViewDefinition view;
        try {
            view = ViewDefinition.of(untyped).orElse(null);
        } catch (IllegalArgumentException invalid) {
            return Optional.of(String.valueOf(invalid.getMessage()));
        }
        TopicImage existing = image.topics().get(topic);
        ViewDefinition before =
                existing == null ? null : ViewDefinition.of(existing.configs()).orElse(null);
        if (before != null && (view == null || !view.hasSameRows(before))) {
            return Optional.of(ViewDefinition.SOURCE + " and " + ViewDefinition.BY
                    + " cannot change, because the view has been derived with them. Create another view.");
        }
        if (view == null) {
            return configs.keySet().stream()
                    .filter(key -> key.startsWith(ViewDefinition.PREFIX))
                    .findFirst()
                    .map(key -> key + " applies only to a view, which is created with " + ViewDefinition.SOURCE + ".");
        }
        if (existing != null && before == null) {
            return Optional.of(
                    "The existing topic " + topic + " cannot become a view. Create the view under a new name.");
        }
        return logDefect(configs)
                .or(() -> readersDefect(view, before, image))
                .or(() -> before == null ? creationDefect(topic, view.source(), image) : columnsDefect(before, view))
                .or(() -> typesDefect(configs));
    }

    private static Optional<String> typesDefect(Map<String, String> configs) {
        try {
            ViewDefinition.of(configs);
            return Optional.empty();
        } catch (IllegalArgumentException invalid) {
            return Optional.of(String.valueOf(invalid.getMessage()));
        }
    }

    private static Optional<String> columnsDefect(ViewDefinition before, ViewDefinition view) {
        List<String> removed = before.columnsAddedTo(view);
        if (!removed.isEmpty()) {
            return Optional.of(ViewDefinition.COLUMNS + " cannot lose " + String.join(", ", removed)
                    + ", because the view's records would keep the values. Create another view, and delete this one.");
        }
        return Optional.empty();
    }

    /** A members view that does not exist yet is accepted, because a file or a restore creates its topics in any order. */
    private static Optional<String> readersDefect(
            ViewDefinition view, @Nullable ViewDefinition before, ClusterImage image) {
        boolean isUnchanged = before != null
                && before.members().equals(view.members())
                && before.staff().equals(view.staff());
        if (isUnchanged || (view.members().isEmpty() && view.staff().isEmpty())) {
            return Optional.empty();
        }
        return view.memberships().stream()
                .filter(it -> image.topics().containsKey(it.view()))
                .flatMap(it -> ViewDefinition.of(image.configs(ConfigTarget.topic(it.view())))
                        .map(it::defect)
                        .orElse(Optional.of(
                                "the topic " + it.view() + " is not a view; create one of it, by its user's column"))
                        .stream())
                .findFirst()
                .map(defect -> ViewDefinition.MEMBERS + " is invalid: " + defect + ".");
    }

    private static Optional<String> creationDefect(String topic, String source, ClusterImage image) {
        if (SystemTopics.contains(topic) || SystemTopics.contains(source)) {
            return Optional.of("An internal topic can be neither a view nor its source.");
        }
        if (source.equals(topic) || ViewDefinition.isView(image.configs(ConfigTarget.topic(source)))) {
            return Optional.of(ViewDefinition.SOURCE + " must not name a view.");
        }
        if (image.topics().values().stream().anyMatch(it -> it.configs()
                .getOrDefault(ViewDefinition.SOURCE, "")
                .trim()
                .equals(topic))) {
            return Optional.of(topic + " is the source of a view, so it cannot be one itself.");
        }
        return TopicNames.defect(source).map(defect -> ViewDefinition.SOURCE + " is invalid: " + defect);
    }

    private static Optional<String> logDefect(Map<String, String> configs) {
        if (!configs.getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "")
                .trim()
                .equals(TopicConfig.CLEANUP_POLICY_COMPACT)) {
            return Optional.of(
                    "A view needs cleanup.policy=compact, because it keeps each row until its source deletes it.");
        }
        for (String key : List.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, TopicConfig.SEGMENT_BYTES_CONFIG)) {
            String bytes = configs.get(key);
            if (bytes != null && Long.parseLong(bytes.trim()) < TopicDefaults.VIEW_BATCH_BYTES) {
                return Optional.of("A view needs a " + key + " of at least " + TopicDefaults.VIEW_BATCH_BYTES + ".");
            }
        }
        if (configs.containsKey(NumberFormat.OF_KEYS.name()) || configs.containsKey(NumberFormat.OF_VALUES.name())) {
            return Optional.of("The records of a view are text and JSON. Set a number format on its source.");
        }
        return StreamTopics.isEnabled(configs)
                ? Optional.of("A view cannot have " + StreamTopics.KEY + "=true.")
                : Optional.empty();
    }
}
