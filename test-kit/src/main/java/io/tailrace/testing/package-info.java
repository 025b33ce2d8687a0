// SPDX-License-Identifier: Apache-2.0
/**
 * Brokers for the tests of applications: {@link io.tailrace.testing.InMemoryBroker} for unit tests, and {@link
 * io.tailrace.testing.RunningNode} for tests with a real node.
 */
@NullMarked
package io.tailrace.testing;

import org.jspecify.annotations.NullMarked;
