// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ConfigPolicy;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.Outcome;
import java.util.Map;
import java.util.Optional;

/** Accepts every key and value, and has no list keys. */
public final class PermissivePolicy implements ConfigPolicy {
    @Override
    public Outcome check(ConfigTarget target, Map<String, String> overrides) {
        return Outcome.ok();
    }

    @Override
    public boolean isList(ConfigTarget.Kind kind, String key) {
        return false;
    }

    @Override
    public Optional<String> defaultValue(ConfigTarget.Kind kind, String key) {
        return Optional.empty();
    }
}
