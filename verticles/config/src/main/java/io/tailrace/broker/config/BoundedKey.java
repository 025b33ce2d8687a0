// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.config.GroupConfigs;
import io.tailrace.cluster.group.consumer.ConsumerGroupSettings.Bounded;
import java.util.List;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;

/**
 * A setting that each group may change within limits. It has three keys, such as {@code group.share.delivery.count.limit} for groups that do
 * not change it, and {@code group.share.min.delivery.count.limit} and {@code group.share.max.delivery.count.limit}.
 */
record BoundedKey(Key<Integer> value, Key<Integer> min, Key<Integer> max) {

    /**
     * @param groupKey the name of the group's setting; {@link GroupConfigs} has its default and documentation
     * @param lowest the lowest valid value of all three keys
     * @param min the default of the lower limit
     * @param max the default of the upper limit
     */
    static BoundedKey of(String groupKey, int lowest, int min, int max, String unit) {
        ConfigKey group = GroupConfigs.SCHEMA.key(groupKey).orElseThrow();
        int dot = groupKey.indexOf('.');
        String prefix = "group." + groupKey.substring(0, dot);
        String name = groupKey.substring(dot);
        return new BoundedKey(
                Key.integer(prefix + name, (Integer) group.defaultValue, lowest, unit, group.documentation),
                Key.integer(
                        prefix + ".min" + name, min, lowest, unit, "Minimum " + groupKey + " that a group may set."),
                Key.integer(
                        prefix + ".max" + name, max, lowest, unit, "Maximum " + groupKey + " that a group may set."));
    }

    List<Key<?>> keys() {
        return List.of(value, min, max);
    }

    Bounded from(Settings settings) {
        return new Bounded(settings.get(value), settings.get(min), settings.get(max));
    }
}
