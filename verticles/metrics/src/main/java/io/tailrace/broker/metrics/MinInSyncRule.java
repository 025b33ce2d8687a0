// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.metadata.TopicKey;
import java.util.Optional;
import java.util.function.Function;

/** Compares ISRs with {@code min.insync.replicas}. An instance holds the node's default at the time of one reading. */
record MinInSyncRule(int nodeDefault) {

    private static final TopicKey<Integer> KEY = TopicKey.MIN_IN_SYNC;

    /** @param settings returns the current value of a key of this node */
    static MinInSyncRule of(Function<String, Optional<String>> settings) {
        return new MinInSyncRule(settings.apply(KEY.name()).map(KEY::parse).orElse(KEY.fallback()));
    }

    /** Returns the number of in-sync replicas beyond the minimum, which is negative below it. */
    int spareReplicas(TopicImage topic, PartitionImage partition) {
        return partition.isr().size() - partition.effectiveMinIsr(KEY.of(topic.configs(), nodeDefault));
    }
}
