// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Gives the topics of coordinators the settings that keep their records safe, if an earlier release did not. A setting
 * with another value stays as it is. {@code ReplicaMoves} adds the replicas that are missing.
 */
final class InternalTopicSafeguards {

    private final Collection<InternalTopic> topics;
    private final NodeMoves moves;

    InternalTopicSafeguards(Collection<InternalTopic> topics, NodeMoves moves) {
        this.topics = topics;
        this.moves = moves;
    }

    /** Adds the settings that are safe to add now. Called again when replicas have caught up. */
    void proceed(Draft draft) {
        topics.forEach(topic -> add(topic, draft));
    }

    private void add(InternalTopic wanted, Draft draft) {
        Optional<TopicImage> found = draft.image().topic(wanted.name());
        if (found.isEmpty()) {
            return;
        }
        TopicImage topic = found.get();
        Map<String, String> missing = new TreeMap<>(wanted.safeguards());
        missing.keySet().removeAll(topic.configs().keySet());
        // Wait until every ISR is large enough, or the new minimum would stop writes.
        boolean kept =
                topic.partitions().stream().allMatch(it -> it.isr().size() >= it.leastInSync(wanted.minInSync()));
        if (!missing.isEmpty() && kept) {
            draft.emitEach(List.of(new ConfigChanged(ConfigTarget.topic(topic.name()), missing, List.of())));
            draft.image().topic(wanted.name()).ifPresent(it -> moves.rulesChanged(List.of(it), draft));
        }
    }
}
