// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import org.jspecify.annotations.Nullable;

/**
 * A change of one row of a {@link LiveTable}.
 *
 * @param value null if the row is removed
 * @param previous the value that this subscriber got last; null if the row is new to it
 */
public record TableChange<K, V>(K key, @Nullable V value, @Nullable V previous) {}
