// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.LeaderRacks;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MirrorChange;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.mirror.MirrorProtocol;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;

/** Turns a {@link MirrorChange} into metadata records. */
final class MirrorChanges {
    private MirrorChanges() {}

    static ControllerReply decide(MirrorChange change, TopicCreation creation, TopicIds ids, Draft draft) {
        return new ControllerReply.Done(
                switch (change) {
                    case MirrorChange.Define it -> define(it.settings(), draft);
                    case MirrorChange.Create it -> create(it, creation, ids, draft);
                    case MirrorChange.Mark it ->
                        draft.emit(new MetadataRecord.ConfigChanged(ImportState.MARKS, it.set(), it.removed()));
                    case MirrorChange.Switch it -> end(it.topics(), draft);
                });
    }

    private static Outcome define(Map<String, String> settings, Draft draft) {
        Map<String, String> before = draft.image().configs(ImportState.SETTINGS);
        List<String> removed = before.keySet().stream()
                .filter(key -> !settings.containsKey(key))
                .sorted()
                .toList();
        return before.equals(settings)
                ? Outcome.ok()
                : draft.emit(new MetadataRecord.ConfigChanged(ImportState.SETTINGS, settings, removed));
    }

    /**
     * Creates a mirrored topic. The setting that marks it as mirrored goes into the same record, so that no metadata
     * image shows the topic as open to producers.
     */
    private static Outcome create(MirrorChange.Create change, TopicCreation creation, TopicIds ids, Draft draft) {
        if (draft.image().configs(ImportState.SETTINGS).isEmpty()
                && !change.source().startsWith(ImportState.BACKUP)) {
            return Outcome.refused(Errors.INVALID_REQUEST, "The mirror has been stopped.");
        }
        Draft trial = new Draft(draft.image());
        ControllerReply reply = creation.decide(
                new ControllerRequest.CreateTopics(List.of(withoutForeignRacks(change.topic(), draft.image())), false),
                ids,
                trial);
        Outcome outcome =
                ((ControllerReply.TopicsCreated) reply).topics().getFirst().outcome();
        if (!outcome.isOk()) {
            return outcome;
        }
        TopicImage topic = trial.image().topic(change.topic().name()).orElseThrow();
        Map<String, String> configs = new TreeMap<>(topic.configs());
        configs.put(ImportState.KEY, new ImportState(change.source(), ImportState.FOLLOWING).text());
        return draft.emit(new MetadataRecord.TopicCreated(topic.name(), topic.id(), topic.partitions(), configs));
    }

    /** Drops a preference for racks that only the source cluster has, because it would prevent the import. */
    private static NewTopic withoutForeignRacks(NewTopic topic, ClusterImage image) {
        Map<String, Optional<String>> configs = new TreeMap<>(topic.configs());
        configs.computeIfPresent(
                LeaderRacks.KEY,
                (key, value) ->
                        LeaderRacks.of(Map.of(key, value.orElse("")), image).areUnknown() ? null : value);
        return new NewTopic(topic.name(), topic.partitions(), topic.replicationFactor(), topic.assignment(), configs);
    }

    private static Outcome end(List<MirrorChange.SwitchedTopic> topics, Draft draft) {
        if (topics.stream().anyMatch(it -> draft.image().topic(it.topicId()).isEmpty())) {
            return Outcome.refused(Errors.UNKNOWN_TOPIC_ID, "A topic was deleted during the switch.");
        }
        for (MirrorChange.SwitchedTopic switched : topics) {
            TopicImage topic = draft.image().topic(switched.topicId()).orElseThrow();
            Outcome outcome = ImportState.follows(topic) ? draft.emit(end(topic, switched)) : Outcome.ok();
            if (!outcome.isOk()) {
                return outcome;
            }
        }
        return Outcome.ok();
    }

    /**
     * Returns the records that stop mirroring a topic and open it to producers. They also bump each leader epoch above
     * the source cluster's. They must be applied atomically, so that a leader starts the new epoch in the same step in
     * which it begins to accept writes.
     */
    private static List<MetadataRecord> end(TopicImage topic, MirrorChange.SwitchedTopic switched) {
        ImportState state = new ImportState(ImportState.of(topic).orElseThrow().source(), switched.switchedAt());
        List<MetadataRecord> records = new ArrayList<>();
        ConfigTarget target = ConfigTarget.topic(topic.name());
        records.add(
                state.isRestore()
                        ? new MetadataRecord.ConfigChanged(target, Map.of(), List.of(ImportState.KEY))
                        : new MetadataRecord.ConfigChanged(target, Map.of(ImportState.KEY, state.text()), List.of()));
        for (PartitionImage partition : topic.partitions()) {
            int epoch = Math.max(partition.leaderEpoch(), switched.sourceEpoch()) + MirrorProtocol.EPOCHS_TO_SPARE;
            records.add(new MetadataRecord.PartitionChanged(topic.id(), EpochJumps.above(partition, epoch)));
        }
        return records;
    }
}
