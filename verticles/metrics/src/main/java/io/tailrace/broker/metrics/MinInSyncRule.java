// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.Optional;
import java.util.function.Function;

/** Compares ISRs with {@code min.insync.replicas}. An instance holds the node's default at the time of one reading. */
record MinInSyncRule(int nodeDefault) {

    private static final String KEY = "min.insync.replicas";

    /** @param settings returns the current value of a key of this node */
    static MinInSyncRule of(Function<String, Optional<String>> settings) {
        return new MinInSyncRule(
                settings.apply(KEY).map(String::strip).map(Integer::parseInt).orElse(1));
    }

    /** Returns the number of in-sync replicas beyond the minimum, which is negative below it. */
    int spareReplicas(TopicImage topic, PartitionImage partition) {
        String own = topic.configs().get(KEY);
        return partition.isr().size()
                - partition.effectiveMinIsr(own == null ? nodeDefault : Integer.parseInt(own.strip()));
    }
}
