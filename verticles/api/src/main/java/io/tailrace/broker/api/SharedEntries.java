// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import io.tailrace.cluster.config.DescribedConfig;
import io.tailrace.cluster.config.SharedDescriptions;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Configuration in the form of one API, for an answer about many resources: the same entry for the same description, and the same list for the
 * same list, as {@link SharedDescriptions} hands them out. One answer.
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

    /** The same for a list that only one resource has. */
    public List<E> some(List<DescribedConfig> described) {
        return described.stream()
                .map(config -> entries.computeIfAbsent(config, form))
                .toList();
    }
}
