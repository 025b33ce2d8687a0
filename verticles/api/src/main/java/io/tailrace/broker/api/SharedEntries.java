// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import io.tailrace.cluster.config.DescribedConfig;
import io.tailrace.cluster.config.SharedDescriptions;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Converts config descriptions into one API's entries, for a response about many resources. Descriptions and lists that
 * {@link SharedDescriptions} shares are converted once and stay shared. Use an instance for one response.
 */
public final class SharedEntries<E> {

    private final Function<DescribedConfig, E> form;
    private final Map<DescribedConfig, E> entries = new IdentityHashMap<>();
    private final Map<List<DescribedConfig>, List<E>> lists = new IdentityHashMap<>();

    public SharedEntries(Function<DescribedConfig, E> form) {
        this.form = form;
    }

    public List<E> of(List<DescribedConfig> described) {
        return lists.computeIfAbsent(described, first -> some(described));
    }

    /** Converts a list that only one resource has. Its entries are still shared. */
    public List<E> some(List<DescribedConfig> described) {
        return described.stream()
                .map(config -> entries.computeIfAbsent(config, form))
                .toList();
    }
}
