// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigPolicy;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.LateSyncs;
import io.tailrace.cluster.metadata.Outcome;
import java.util.Map;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/** Validates a new configuration: first its values with the {@link ConfigPolicy}, then whether all nodes support it. */
record ConfigChecks(ConfigPolicy policy, FeatureChanges features) {

    private static final String SCHEMAS_TOPIC = "_schemas";

    /** @param overrides all that would be set on the target after the change */
    Outcome check(ConfigTarget target, Map<String, String> overrides, ClusterImage image) {
        Outcome values = policy.check(target, overrides);
        boolean enablesLateSyncs = target.kind() == ConfigTarget.Kind.TOPIC
                && LateSyncs.isOn(overrides)
                && !LateSyncs.isOn(image.configs(target));
        if (!values.isOk() || !enablesLateSyncs) {
            return values;
        }
        if (Topic.isInternal(target.name()) || target.name().equals(SCHEMAS_TOPIC)) {
            return refused("All replicas of the internal topic " + target.name() + " sync at once.");
        }
        Outcome nodes = features.checkNodes(LateSyncs.FEATURE, image);
        return nodes.isOk() ? nodes : refused(nodes.message());
    }

    private static Outcome refused(String reason) {
        return Outcome.refused(Errors.INVALID_CONFIG, LateSyncs.KEY + " cannot be true. " + reason);
    }
}
