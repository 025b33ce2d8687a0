// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import io.tailrace.broker.api.NodeProperties;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigChange;
import io.tailrace.cluster.metadata.ListValue;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigResource;

/**
 * The settings of this node that are to change while it runs. The controller judges each key and value; whether this node can go on with all of
 * them together depends on its files, its ports and what it was started with, which only the node knows.
 *
 * @param check judges all that would be set on this node at run time
 */
public record NodeSettings(
        NodeProperties properties, MetadataView metadata, Function<Map<String, String>, Future<Outcome>> check) {

    boolean isOf(ConfigChanges.Resource resource) {
        return resource.type() == ConfigResource.Type.BROKER
                && resource.name().equals(Integer.toString(properties.nodeId()));
    }

    /** @param replace whether all that is set now goes */
    Future<Outcome> judge(List<ConfigChange> changes, boolean replace) {
        ClusterImage image = metadata.image();
        Map<String, String> after =
                new HashMap<>(replace ? Map.of() : image.configs(ConfigTarget.broker(properties.nodeId())));
        for (ConfigChange change : changes) {
            String value = change.value().orElse("");
            switch (change.operation()) {
                case SET -> after.put(change.key(), value);
                case DELETE -> after.remove(change.key());
                case APPEND -> after.put(change.key(), ListValue.with(current(change.key(), image), value));
                case SUBTRACT -> after.put(change.key(), ListValue.without(current(change.key(), image), value));
            }
        }
        return check.apply(after);
    }

    private String current(String key, ClusterImage image) {
        return Optional.ofNullable(properties.layers(image).value(key)).orElse("");
    }
}
