// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import org.jspecify.annotations.Nullable;

/**
 * The value of a key in one configuration source.
 *
 * @param name the key that was set there, which may be a synonym of the requested one
 * @param value in that key's unit; null if it is secret
 */
public record SetValue(String name, @Nullable String value, ConfigSource source) {}
