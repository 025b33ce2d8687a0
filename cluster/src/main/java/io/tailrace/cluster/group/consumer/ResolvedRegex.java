// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import java.util.NavigableSet;

/**
 * The topics that a pattern matches.
 *
 * @param version the version of the cluster image that it was resolved against
 */
record ResolvedRegex(NavigableSet<String> topics, long version, long resolvedMs) {}
