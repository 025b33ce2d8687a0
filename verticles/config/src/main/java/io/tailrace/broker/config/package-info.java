// SPDX-License-Identifier: Apache-2.0
/**
 * The node's configuration keys and their sources. Start reading at {@link io.tailrace.broker.config.BrokerConfig}.
 *
 * <p>Each area has one small record that declares its keys and parses their values. {@code conf/tailrace.properties} is generated from the
 * same keys, and a test compares the two.
 *
 * <p>Everything here is immutable once loaded, and any thread may read it.
 */
@NullMarked
package io.tailrace.broker.config;

import org.jspecify.annotations.NullMarked;
