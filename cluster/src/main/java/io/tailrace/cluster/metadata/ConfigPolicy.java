// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.Map;
import java.util.Optional;

/**
 * Supplies the controller with the names, types, ranges and defaults of configuration keys. Pure and deterministic; called on the
 * controller's thread.
 */
public interface ConfigPolicy {

    /**
     * Validates the dynamic configuration of a topic, broker, group or client metrics subscription.
     *
     * @param overrides all settings that the resource would have after the change
     * @return {@link Outcome#ok()}, or an error such as INVALID_CONFIG whose message names the key and the value
     */
    Outcome check(ConfigTarget target, Map<String, String> overrides);

    /** Returns true if the key's value is a list, so that APPEND and SUBTRACT make sense. */
    boolean isList(ConfigTarget.Kind kind, String key);

    /**
     * Returns the value that applies if the target has no override; lists are comma-separated. Empty if the key is
     * unknown or has no default.
     */
    Optional<String> defaultValue(ConfigTarget.Kind kind, String key);
}
