// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.config.ConfigSchema;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.Map;

/**
 * The static configuration of this node.
 *
 * @param keys the definitions of all broker keys
 * @param statics the values that the operator set in the file or environment, without defaults
 */
public record NodeProperties(int nodeId, ConfigSchema keys, Map<String, String> statics) {

    public NodeProperties {
        statics = Map.copyOf(statics);
    }

    /** Returns the static configuration together with the image's dynamic settings. */
    public ConfigLayers layers(ClusterImage image) {
        return ConfigLayers.of(image, nodeId, keys, statics);
    }
}
