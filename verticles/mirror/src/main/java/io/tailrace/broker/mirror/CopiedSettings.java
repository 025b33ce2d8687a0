// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.config.TopicConfigs;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.protocol.schedule.SchedulePause;
import io.tailrace.protocol.view.ViewDefinition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.requests.DescribeConfigsResponse;

/**
 * The settings that a mirrored topic gets from the topic at the source.
 *
 * @param wanted the values by name; empty for a setting that is left to this cluster's default
 * @param rejected settings of the original that this cluster does not have, as {@code name=value}
 */
record CopiedSettings(Map<String, Optional<String>> wanted, List<String> rejected) {
    /**
     * The settings that are copied even if the source topic only inherits them from its broker, because they decide
     * which records a topic accepts and keeps.
     */
    private static final Set<String> INHERITED = Set.of(
            TopicConfig.CLEANUP_POLICY_CONFIG,
            TopicConfig.RETENTION_MS_CONFIG,
            TopicConfig.RETENTION_BYTES_CONFIG,
            TopicConfig.DELETE_RETENTION_MS_CONFIG,
            TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG,
            TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG,
            TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
            TopicConfig.COMPRESSION_TYPE_CONFIG,
            TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
            TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG,
            TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG);

    /** The only setting that limited record timestamps before Kafka 3.6. */
    private static final String TIMESTAMP_DIFFERENCE = "message.timestamp.difference.max.ms";

    private static final String NO_LIMIT = Long.toString(Long.MAX_VALUE);

    /** Matches the settings that refer to the source's brokers or storage. */
    private static final Pattern SOURCE_SPECIFIC =
            Pattern.compile("remote[.].*|local[.].*|.*[.]throttled[.]replicas|replication[.]factor|leader[.]racks");

    static CopiedSettings of(List<DescribeConfigsResourceResult> original, Map<String, String> defaults) {
        CopiedSettings settings = new CopiedSettings(new TreeMap<>(), new ArrayList<>());
        for (DescribeConfigsResourceResult it : withCurrentNames(original)) {
            boolean isSet = it.configSource() == DescribeConfigsResponse.ConfigSource.TOPIC_CONFIG.id();
            boolean isWanted = it.value() != null
                    && !it.name().equals(ViewDefinition.RETIRED_INDEXES)
                    && (isSet || (INHERITED.contains(it.name()) && !it.value().equals(defaults.get(it.name()))));
            if (isWanted && isAccepted(it.name(), it.value())) {
                settings.wanted.put(it.name(), Optional.of(it.value()));
            } else if (isWanted) {
                settings.rejected.add(it.name() + "=" + it.value());
            } else if (defaults.containsKey(it.name())
                    && !SOURCE_SPECIFIC.matcher(it.name()).matches()) {
                settings.wanted.put(it.name(), Optional.empty());
            }
        }
        if (settings.wanted.containsKey(ScheduleTopics.KEY)) {
            // A source describes its pause only while it is set.
            settings.wanted.putIfAbsent(SchedulePause.KEY, Optional.empty());
        }
        return settings;
    }

    /**
     * Translates {@link #TIMESTAMP_DIFFERENCE} to the two settings that replaced it. Kafka 3.6 to 3.9 have all three,
     * and apply the old one where a new one sets no limit.
     */
    private static Collection<DescribeConfigsResourceResult> withCurrentNames(
            List<DescribeConfigsResourceResult> original) {
        Map<String, DescribeConfigsResourceResult> byName = new TreeMap<>();
        original.forEach(it -> byName.put(it.name(), it));
        DescribeConfigsResourceResult old = byName.remove(TIMESTAMP_DIFFERENCE);
        if (old != null && old.value() != null) {
            for (String name : List.of(
                    TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG,
                    TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG)) {
                byName.merge(
                        name,
                        old.duplicate().setName(name),
                        (current, translated) -> NO_LIMIT.equals(current.value()) && !NO_LIMIT.equals(old.value())
                                ? translated
                                : current);
            }
        }
        return byName.values();
    }

    private static boolean isAccepted(String name, String value) {
        try {
            TopicConfigs.SCHEMA.parse(name, value);
            return !SOURCE_SPECIFIC.matcher(name).matches();
        } catch (ConfigException unknown) {
            return false;
        }
    }

    /** Returns the settings for a new topic. */
    Map<String, Optional<String>> initial() {
        Map<String, Optional<String>> set = new TreeMap<>(wanted);
        set.values().removeIf(Optional::isEmpty);
        return set;
    }

    /** Returns the changes for a topic that has the {@code current} settings. */
    List<ControllerRequest.ConfigChange> changes(Map<String, String> current) {
        return wanted.entrySet().stream()
                .filter(it -> !it.getValue().equals(Optional.ofNullable(current.get(it.getKey()))))
                .map(it -> new ControllerRequest.ConfigChange(
                        it.getValue().isPresent()
                                ? ControllerRequest.ConfigOperation.SET
                                : ControllerRequest.ConfigOperation.DELETE,
                        it.getKey(),
                        it.getValue()))
                .toList();
    }
}
