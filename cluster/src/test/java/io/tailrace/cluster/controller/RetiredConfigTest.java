// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.config.BrokerConfigKeys;
import io.tailrace.cluster.config.ConfigSchema;
import io.tailrace.cluster.config.KafkaConfigPolicy;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerReply.ConfigsAltered;
import io.tailrace.cluster.metadata.ControllerRequest.AlterConfigs;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigAlteration;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigChange;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigOperation;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import io.tailrace.cluster.metadata.MetadataRecord.TopicCreated;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.codec.MetadataRecordCodec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.junit.jupiter.api.Test;

/** Metadata logs, snapshots and backups of earlier releases have {@code view.indexes} in these two kinds of records. */
class RetiredConfigTest {

    private static final ConfigTarget VIEW = ConfigTarget.topic("open");
    private static final MetadataRecord CREATED = new TopicCreated(
            VIEW.name(),
            new Uuid(1, 2),
            List.of(),
            Map.of("view.source", "orders", "view.columns", "id,total", "view.indexes", "id"));
    private static final MetadataRecord CHANGED = new ConfigChanged(VIEW, Map.of("view.indexes", "total"), List.of());

    private final ConfigAlterations alterations = new ConfigAlterations(new ConfigChecks(
            new KafkaConfigPolicy(ConfigSchema.of(BrokerConfigKeys.defineTopicDefaults(new ConfigDef())), Map.of()),
            new FeatureChanges(ControllerHarness.config())));

    private static ClusterImage stored(MetadataRecord... records) {
        byte[] entry = MetadataRecordCodec.entry(
                Stream.of(records).map(MetadataRecordCodec::encode).toList());
        return ImageBuilder.apply(ClusterImage.empty(""), MetadataRecordCodec.decodeEntry(entry));
    }

    private Outcome alter(ConfigOperation operation, String key, Optional<String> value) {
        ConfigAlteration alteration = new ConfigAlteration(VIEW, List.of(new ConfigChange(operation, key, value)));
        var reply = (ConfigsAltered) alterations.decide(
                new AlterConfigs(List.of(alteration), false, false), new Draft(stored(CREATED, CHANGED)));
        return reply.targets().getFirst().outcome();
    }

    @Test
    void aStoredViewLosesOnlyThatConfig() {
        Map<String, String> others = Map.of("view.source", "orders", "view.columns", "id,total");

        assertThat(stored(CREATED).configs(VIEW)).isEqualTo(others);
        assertThat(stored(CREATED, CHANGED).configs(VIEW)).isEqualTo(others);
    }

    @Test
    void itsOtherConfigsCanChange() {
        assertThat(alter(ConfigOperation.SET, "view.types", Optional.of("id:bigint")))
                .isEqualTo(Outcome.ok());
    }

    /** A node of 0.8.0 still describes the config, so {@code apply --prune} may ask for its removal. */
    @Test
    void theConfigCanBeRemovedButNotSet() {
        assertThat(alter(ConfigOperation.DELETE, "view.indexes", Optional.empty()))
                .isEqualTo(Outcome.ok());
        assertThat(alter(ConfigOperation.SET, "view.indexes", Optional.of("id")).message())
                .contains("Unknown topic config name: view.indexes");
    }
}
