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
 * Adds missing durability settings ({@code min.insync.replicas}, no unclean elections) to coordinator topics that an
 * earlier release has created. A key that is already set is not changed. {@code ReplicaMoves} adds any missing
 * replicas.
 */
final class InternalTopicSafeguards {

    private final Collection<InternalTopic> topics;
    private final NodeMoves moves;

    InternalTopicSafeguards(Collection<InternalTopic> topics, NodeMoves moves) {
        this.topics = topics;
        this.moves = moves;
    }

    /**
     * Adds the missing durability settings to each internal topic whose ISRs are large enough for them. Called again
     * when replicas have caught up.
     */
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
                topic.partitions().stream().allMatch(it -> it.isr().size() >= it.effectiveMinIsr(wanted.minInSync()));
        if (!missing.isEmpty() && kept) {
            draft.emitEach(List.of(new ConfigChanged(ConfigTarget.topic(topic.name()), missing, List.of())));
            draft.image().topic(wanted.name()).ifPresent(it -> moves.rulesChanged(List.of(it), draft));
        }
    }
}
